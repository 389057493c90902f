import { isCancel, password as askPassword } from '@clack/prompts';

import { SwarmError } from '@skep/kernel';

/** Prompts for a secret without echo. Without a terminal, reads the first line of stdin. */
export async function promptSecret(message: string): Promise<string> {
  if (!process.stdin.isTTY) {
    const chunks: Buffer[] = [];
    for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
      chunks.push(chunk);
    }
    return Buffer.concat(chunks).toString().split('\n')[0]?.trim() ?? '';
  }
  const response = await askPassword({ message });
  if (isCancel(response)) {
    throw new SwarmError('cancelled', 'cancelled at the prompt');
  }
  return response;
}
