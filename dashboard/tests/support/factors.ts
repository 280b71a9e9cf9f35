// What a user proves themselves with: Chromium's virtual authenticator, and an authenticator app.

import { createHmac } from "node:crypto";
import type { Locator, Page } from "@playwright/test";
import jsQR from "jsqr";

const BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
export const STEP_MILLISECONDS = 30_000;

/** Gives a tab a device for passkeys. Returns a function that says whether it recognises its user. */
export async function plugInAuthenticator(page: Page) {
  const session = await page.context().newCDPSession(page);
  await session.send("WebAuthn.enable");
  const { authenticatorId } = await session.send("WebAuthn.addVirtualAuthenticator", {
    options: {
      protocol: "ctap2",
      transport: "internal",
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
    },
  });
  return (isUserVerified: boolean) => session.send("WebAuthn.setUserVerified", { authenticatorId, isUserVerified });
}

/** Reads a QR code from its picture on the screen, as a camera would. */
export async function scan(code: Locator): Promise<string | undefined> {
  const { pixels, width, height } = await code.page().evaluate(
    async (base64) => {
      const picture = await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (it) => it.charCodeAt(0))]));
      const { width, height } = picture;
      const canvas = new OffscreenCanvas(width, height).getContext("2d");
      canvas?.drawImage(picture, 0, 0);
      return { pixels: canvas?.getImageData(0, 0, width, height).data, width, height };
    },
    (await code.screenshot()).toString("base64"),
  );
  return pixels && jsQR(pixels, width, height)?.data;
}

/** Returns the code that an app shows at a time, by RFC 6238. */
export function oneTimeCode(secret: string, time: number): string {
  const bits = Array.from(secret, (letter) => BASE32.indexOf(letter).toString(2).padStart(5, "0")).join("");
  const key = Buffer.from((bits.match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2)));
  const step = Buffer.alloc(8);
  step.writeBigUInt64BE(BigInt(Math.floor(time / STEP_MILLISECONDS)));
  const hash = createHmac("sha1", key).update(step).digest();
  const number = hash.readUInt32BE(hash.readUInt8(19) & 0xf) & 0x7fffffff;
  return String(number % 1_000_000).padStart(6, "0");
}
