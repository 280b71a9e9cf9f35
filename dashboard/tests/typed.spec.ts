// The questions that people type.

import { expect, test } from "@playwright/test";
import { readQuestion, splitWords } from "../src/screens/find/question";

test("a question is split into person, action and object", () => {
  const permissions = [
    { key: "game.server.restart", description: "Restart a server" },
    { key: "game.world.backup", description: "Back up a world" },
  ];
  const parts = (text: string) => {
    const question = readQuestion(text);
    return question && { who: question.who, ...splitWords(question.words, permissions) };
  };
  expect(parts("can bob restart survival")).toEqual({ who: "bob", action: ["restart"], object: ["survival"] });
  expect(parts("May I back up the Lobby 2?")).toEqual({ action: ["back", "up"], object: ["lobby", "2"] });
  expect(parts("can bob restart server")).toMatchObject({ object: ["server"] });
  expect([parts("can bob"), parts("canada lobby two")]).toEqual([undefined, undefined]);
});
