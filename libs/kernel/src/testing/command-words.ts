/** Builds an argv by splitting only the first argument: `run('service create --name web', image, 'two words')`. */
export function commandWords([first = '', ...rest]: readonly string[]): string[] {
  return [...first.trim().split(/\s+/), ...rest];
}
