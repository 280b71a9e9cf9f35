// The part of the library for QR codes that the dashboard needs.

export { encode } from "uqr";
