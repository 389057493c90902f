/** Whether a message is what 0.1.0 and 0.2.0 send for a frame that they reject. They send no code for it. */
export function isLegacyFrameRejection(message: string): boolean {
  return message.startsWith('frame refused');
}
