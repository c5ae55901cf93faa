/** The server cannot start, and the reason is already logged. The process only has to exit. */
export class ToldFailure extends Error {
  override readonly name = "ToldFailure";
}
