/**
 * A secret reference with the target `env:NAME` sets the environment variable NAME instead of mounting a file. The
 * setting is part of the target, because Docker clients, Compose tools and released clients all preserve that field.
 */
export const VARIABLE_TARGET_PREFIX = 'env:';

/** The kernel's limit for `NAME=value` and its final NUL byte (`MAX_ARG_STRLEN` with 4 KiB pages). */
const VARIABLE_BYTES_MAX = 128 * 1024;
const NAME_LENGTH_MAX = 255;

/** Returns the variable that a secret's target names, or undefined for a file. */
export function secretVariableOf(target: string): string | undefined {
  return target.startsWith(VARIABLE_TARGET_PREFIX) ? target.slice(VARIABLE_TARGET_PREFIX.length) : undefined;
}

export function hasSecretVariables(container: {
  readonly secrets?: readonly { readonly file: { readonly name: string } }[] | undefined;
}): boolean {
  return container.secrets?.some(({ file }) => secretVariableOf(file.name) !== undefined) === true;
}

/** Returns why a name cannot be used for a secret variable, if it cannot. */
export function variableNameProblem(name: string): string | undefined {
  return /^[A-Za-z_][\w.-]*$/.test(name) && name.length <= NAME_LENGTH_MAX
    ? undefined
    : `"${name.slice(0, 80)}" is not a valid variable name; use up to ${String(NAME_LENGTH_MAX)} letters, digits, "_", "." and "-", starting with a letter or "_"`;
}

/** Returns the value of a secret as a variable: its content without one final line ending. */
export function variableValueOf(content: Uint8Array): Uint8Array {
  const endingBytes = content.at(-1) === 0x0a ? (content.at(-2) === 0x0d ? 2 : 1) : 0;
  return content.subarray(0, content.length - endingBytes);
}

/** Returns why a secret cannot be the value of a variable, if it cannot. The message never quotes the content. */
export function variableValueProblem(
  content: Uint8Array,
  { secret, variable }: { readonly secret: string; readonly variable: string },
): string | undefined {
  const reason = unusableReason(variableValueOf(content), VARIABLE_BYTES_MAX - variable.length - 2);
  return reason === undefined
    ? undefined
    : `secret ${secret} cannot be the variable ${variable}: ${reason}, or mount it as a file`;
}

function unusableReason(value: Uint8Array, bytesMax: number): string | undefined {
  if (value.length > bytesMax) {
    return `it exceeds the kernel's limit of ${String(bytesMax)} bytes; shorten it`;
  }
  if (value.includes(0)) {
    return 'it contains a NUL byte; encode it with base64';
  }
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(value);
    return undefined;
  } catch {
    // The runtime receives the environment as JSON.
    return 'it is not valid UTF-8; encode it with base64';
  }
}
