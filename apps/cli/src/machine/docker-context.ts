import { join } from 'node:path';

import { runSync } from '@skep/io/process';
import { SwarmError } from '@skep/kernel';

/** Manages Docker contexts through the docker CLI, if it is installed, because the CLI owns their storage. */

const TIMEOUT_MS = 20_000;
/** Marks the contexts that Skep created. */
const DESCRIPTION = 'Skep machine';

function docker(...args: readonly string[]): { readonly ok: boolean; readonly output: string } {
  const { error, stdout, stderr } = runSync('docker', ['context', ...args], {
    timeoutMs: TIMEOUT_MS,
    // These variables would override the current context.
    env: { ...process.env, DOCKER_HOST: undefined, DOCKER_CONTEXT: undefined },
  });
  return { ok: error === undefined, output: `${stdout}${stderr}`.trim() };
}

/**
 * Returns a context's description, if it exists. Parses the JSON because template fields differ between Docker
 * versions.
 */
function descriptionOf(name: string): string | undefined {
  const { ok, output } = docker('inspect', name);
  return ok ? (/"Description":\s*"((?:[^"\\]|\\.)*)"/.exec(output)?.[1] ?? '') : undefined;
}

export function dockerHostOf(socketPath: string, os: NodeJS.Platform): string {
  return os === 'win32' ? `npipe://${socketPath.replaceAll('\\', '/')}` : `unix://${socketPath}`;
}

/** Where the docker CLI connects. */
export interface DockerEndpoint {
  readonly host: string;
  /** For mutual TLS: the directory with `ca.pem`, `cert.pem` and `key.pem`. */
  readonly certDirectory?: string;
}

function contextOptions(
  { host, certDirectory }: DockerEndpoint,
  description = DESCRIPTION,
): readonly string[] {
  const files =
    certDirectory === undefined
      ? []
      : ['ca', 'cert', 'key'].map((kind) => `${kind}=${join(certDirectory, `${kind}.pem`)}`);
  // The value is one CSV record, and a path may contain commas.
  const fields = [`host=${host}`, ...files].map((field) =>
    /[",]/.test(field) ? `"${field.replaceAll('"', '""')}"` : field,
  );
  return ['--description', description, '--docker', fields.join(',')];
}

/** Updates the endpoint of the machine's context, if it has one. */
export function refreshDockerContext(name: string, endpoint: DockerEndpoint): void {
  if (descriptionOf(name) === DESCRIPTION) {
    docker('update', ...contextOptions(endpoint), name);
  }
}

export function hasDocker(): boolean {
  return docker('ls', '--quiet').ok;
}

/** @throws SwarmError `already_exists` if a context with this name was not created by Skep. */
export function checkDockerContext(name: string, expected = DESCRIPTION): void {
  const description = descriptionOf(name);
  if (description !== undefined && description !== expected) {
    throw new SwarmError(
      'already_exists',
      `Docker context "${name}" already exists and was not created by Skep; choose another name, or remove it with "docker context rm ${name}"`,
    );
  }
}

/** Creates or updates the context and makes it current. Returns whether that succeeded. */
export function useDockerContext(name: string, endpoint: DockerEndpoint): boolean {
  if (!hasDocker()) {
    return false;
  }
  return writeDockerContext(name, endpoint).ok && docker('use', name).ok;
}

/** Creates or updates the context. The docker CLI copies the certificates. */
export function writeDockerContext(
  name: string,
  endpoint: DockerEndpoint,
  description = DESCRIPTION,
): ReturnType<typeof docker> {
  const exists = docker('inspect', name).ok;
  return docker(exists ? 'update' : 'create', ...contextOptions(endpoint, description), name);
}

/** Switches to the default context if the machine's context is current. */
export function leaveDockerContext(name: string): void {
  const { output } = docker('ls', '--format', '{{if .Current}}{{.Name}}{{end}}');
  if (output.split('\n').includes(name)) {
    docker('use', 'default');
  }
}

export function removeDockerContext(name: string): void {
  if (descriptionOf(name) === DESCRIPTION) {
    leaveDockerContext(name);
    docker('rm', '--force', name);
  }
}
