import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';

import { expect, type Locator, type Page } from '@playwright/test';

import { Lab, mustCall, run } from '@skep/lab';

/** The lab that run.ts started. The tests run in its client namespace and reach its hosts by address. */
export const lab = Lab.open(process.env['SKEP_LAB'] ?? 'e2e');

export const IMAGE = '10.88.0.250:5000/skep/sample:latest';
export const PASSWORD = randomBytes(12).toString('hex');

export function consoleUrl(host: string): string {
  return `https://${lab.host(host).paths.address}:8377`;
}

/** Creates a one-time setup link, like the one that the CLI prints on a manager. */
export async function setupUrl(host: string): Promise<string> {
  const response = (await mustCall(lab.host(host).paths.apiSocket, {
    method: 'POST',
    path: '/api/v1/bootstrap/setup-token',
  })) as { token: string };
  return `${consoleUrl(host)}/setup#token=${response.token}`;
}

export async function docker(host: string, ...args: readonly string[]): Promise<string> {
  const result = await run(['docker', '--host', `unix://${lab.host(host).paths.dockerSocket}`, ...args], {
    timeoutMs: 60_000,
  });
  if (result.exitCode !== 0) {
    throw new Error(`docker ${args.join(' ')}: ${result.stderr}`);
  }
  return result.stdout.trim();
}

/** Creates a service. `rest` holds the Docker options, the image and the command. */
export function createService(name: string, ...rest: readonly string[]): Promise<string> {
  const flags = ['--detach', '--quiet', '--no-resolve-image', '--name', name];
  return docker('h1', 'service', 'create', ...flags, ...rest);
}

/** Returns the name and host of each task of a service whose desired state is running. */
export async function tasksOf(
  service: string,
): Promise<readonly { readonly name: string; readonly host: string }[]> {
  const flags = ['--filter', 'desired-state=running', '--format', '{{.Name}} {{.Node}}'];
  const lines = (await docker('h2', 'service', 'ps', ...flags, service)).split('\n');
  return lines.map((line) => {
    const [name = '', host = ''] = line.split(' ');
    return { name, host };
  });
}

/** Runs the `swarm` CLI against a host. */
export async function swarm(host: string, ...args: readonly string[]): Promise<string> {
  const program = fileURLToPath(new URL('../../apps/cli/dist/swarm.mjs', import.meta.url));
  const socket = `unix://${lab.host(host).paths.apiSocket}`;
  const result = await run([process.execPath, '--', program, '--host', socket, ...args], {
    timeoutMs: 60_000,
  });
  if (result.exitCode !== 0) {
    // Omit the arguments, which can contain a token.
    throw new Error(`swarm ${args[0] ?? ''}: ${result.stderr}`);
  }
  return result.stdout.trim();
}

/** Returns the table row with this name. */
export function rowOf(page: Page, name: string): Locator {
  return page.locator('tr[data-row]', { has: page.getByText(name, { exact: true }) });
}

/** Types into a field key by key, 70 to 200 ms apart, and checks that it keeps the focus and the text. */
export async function typeInto(field: Locator, text: string): Promise<void> {
  await field.click();
  for (let index = 0; index < text.length; index += 1) {
    await field.page().keyboard.press(text.charAt(index));
    await field.page().waitForTimeout(70 + ((index * 53) % 131));
  }
  await expect(field).toBeFocused();
  await expect(field).toHaveValue(text);
}
