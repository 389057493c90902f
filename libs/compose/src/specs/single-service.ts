import { keyInStack } from './names.ts';
import type { StackContext } from './stack-context.ts';

/** For a single-service file, rejects other services and any network, secret or config that is not external. */
export function checkSingleService({ service, stackName, file, report }: StackContext): void {
  if (service === undefined) {
    return;
  }
  const serviceKey = keyInStack(stackName, service) ?? service;
  for (const key of file.services?.keys() ?? []) {
    if (key !== serviceKey) {
      const message = `this file can only define the service ${serviceKey}; remove ${key}, or rename it to ${serviceKey}`;
      report({ severity: 'error', path: ['services', key], atKey: true, message });
    }
  }
  for (const kind of ['networks', 'secrets', 'configs'] as const) {
    for (const [key, { external }] of file[kind] ?? []) {
      if (external?.isExternal !== true) {
        const message = `a single-service file cannot create ${kind}; create ${key} first, then declare it with external: true and its name`;
        report({ severity: 'error', path: [kind, key], atKey: true, message });
      }
    }
  }
}
