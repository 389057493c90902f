import { withoutPasswords } from './settings.ts';

/** Returns the arguments without the passwords in the URLs of `--database-url`, the proxies and the registry mirrors. */
function redact(args: readonly string[]): string[] {
  return args.map((arg, at) => {
    const [, name, value = ''] = /^--([\w-]+)=(.*)$/s.exec(arg) ?? [];
    return name === undefined
      ? withoutPasswords(/^--([\w-]+)$/.exec(args[at - 1] ?? '')?.[1] ?? '', arg)
      : `--${name}=${withoutPasswords(name, value)}`;
  });
}

/** Overwrites passwords in this process's command line, which every user of the host can read. `process.argv` keeps them. */
export function hidePasswordsInCommandLine(): void {
  const redacted = redact(process.argv);
  if (redacted.some((arg, at) => arg !== process.argv[at])) {
    process.title = redacted.join(' ');
  }
}
