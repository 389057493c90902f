/** Whether a message is what 0.1.0 and 0.2.0 send for a frame that they reject. They send no code for it. */
export function isLegacyFrameRejection(message: string): boolean {
  return message.startsWith('frame refused');
}

/** Whether a manager rejected a request for its tag, which means that it lacks the call. No version sends a code for this. */
export function isUnknownCall(message: string): boolean {
  return /^frame refused: (t|op): /.test(message);
}
