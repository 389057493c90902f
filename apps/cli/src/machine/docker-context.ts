import { join } from 'node:path';

import { runSync } from '@skep/io/process';
import { SwarmError } from '@skep/kernel';

/** The contexts of the docker command, as far as it is installed: it keeps them, so it is asked to change them. */

const TIMEOUT_MS = 20_000;
/** Tells ours from those that people made. */
const DESCRIPTION = 'Skep machine';

function docker(...args: readonly string[]): { readonly ok: boolean; readonly said: string } {
  const { error, stdout, stderr } = runSync('docker', ['context', ...args], {
    timeoutMs: TIMEOUT_MS,
    // Said for one command, they would win over the context that is in use.
    env: { ...process.env, DOCKER_HOST: undefined, DOCKER_CONTEXT: undefined },
  });
  return { ok: error === undefined, said: `${stdout}${stderr}`.trim() };
}

/** Of a context that is there. What a template may name is not the same in all versions of docker. */
function descriptionOf(name: string): string | undefined {
  const { ok, said } = docker('inspect', name);
  return ok ? (/"Description":\s*"((?:[^"\\]|\\.)*)"/.exec(said)?.[1] ?? '') : undefined;
}

/** The address of a socket in docker's words. */
export function dockerHostOf(socketPath: string, os: NodeJS.Platform): string {
  return os === 'win32' ? `npipe://${socketPath.replaceAll('\\', '/')}` : `unix://${socketPath}`;
}

/** Where the docker CLI connects. */
export interface DockerEndpoint {
  readonly host: string;
  /** For mutual TLS: the directory with `ca.pem`, `cert.pem` and `key.pem`. */
  readonly certFolder?: string;
}

function contextOptions({ host, certFolder }: DockerEndpoint): readonly string[] {
  const files =
    certFolder === undefined
      ? []
      : ['ca', 'cert', 'key'].map((kind) => `${kind}=${join(certFolder, `${kind}.pem`)}`);
  // The value is one CSV record, and a path may contain commas.
  const fields = [`host=${host}`, ...files].map((field) =>
    /[",]/.test(field) ? `"${field.replaceAll('"', '""')}"` : field,
  );
  return ['--description', DESCRIPTION, '--docker', fields.join(',')];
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

/** @throws SwarmError `already_exists` when somebody else made a context of this name. */
export function checkDockerContext(name: string): void {
  const description = descriptionOf(name);
  if (description !== undefined && description !== DESCRIPTION) {
    throw new SwarmError(
      'already_exists',
      `Docker context "${name}" already exists and was not created by Skep; choose another name, or remove it with "docker context rm ${name}"`,
    );
  }
}

/** Makes the context, and the one that docker uses. Answers whether it did. */
export function useDockerContext(name: string, endpoint: DockerEndpoint): boolean {
  if (!hasDocker()) {
    return false;
  }
  const isThere = docker('inspect', name).ok;
  return (
    docker(isThere ? 'update' : 'create', ...contextOptions(endpoint), name).ok && docker('use', name).ok
  );
}

/** Docker goes to this computer's own engine again, if it went to the machine. */
export function leaveDockerContext(name: string): void {
  const { said } = docker('ls', '--format', '{{if .Current}}{{.Name}}{{end}}');
  if (said.split('\n').includes(name)) {
    docker('use', 'default');
  }
}

export function removeDockerContext(name: string): void {
  if (descriptionOf(name) === DESCRIPTION) {
    leaveDockerContext(name);
    docker('rm', '--force', name);
  }
}
