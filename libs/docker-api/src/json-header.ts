import { SwarmError, decodeBase64 } from '@skep/kernel';

/** @throws SwarmError `invalid_argument`. The message never quotes the value, which may contain credentials. */
export function decodeJsonHeader(value: string, name: string): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(decodeBase64(value, name)));
  } catch (cause) {
    throw new SwarmError('invalid_argument', `invalid ${name} header: must be base64-encoded JSON`, {
      cause,
    });
  }
}
