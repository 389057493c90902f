import { isErrno } from '@skep/io/fs';
import { z } from 'zod';

import { run } from '@skep/io/process';
import { SwarmError, errorMessage, tryParseJson } from '@skep/kernel';
import type { RegistryCredentials } from '@skep/model';

import { helperEnvironment } from './helper-environment.ts';

const TIMEOUT_MS = 20_000;
const OUTPUT_BYTES_MAX = 128 * 1024;
/** The server URL that Docker clients pass to helpers for Docker Hub. */
const DOCKER_HUB_URL = 'https://index.docker.io/v1/';
/** The user name that marks the secret as an identity token. */
const TOKEN_USER = '<token>';

const HelperOutput = z.object({ Username: z.string(), Secret: z.string().min(1) });

/**
 * Gets registry credentials from `docker-credential-NAME`, using Docker's helper protocol. The helper runs without a
 * shell, as the manager's unprivileged user.
 * @throws SwarmError `failed_precondition` with the helper's error message.
 */
export async function getHelperCredentials(name: string, registry: string): Promise<RegistryCredentials> {
  const program = `docker-credential-${name}`;
  const { code, output } = await runHelper(program, registry === 'docker.io' ? DOCKER_HUB_URL : registry);
  if (code !== 0) {
    // Helpers print their errors to stdout.
    const reason = output.trim().split('\n')[0]?.slice(0, 200) ?? '';
    const exit = code === null ? 'it was killed by a signal' : `it exited with code ${String(code)}`;
    throw helperError(program, reason === '' ? exit : reason);
  }
  const parsed = HelperOutput.safeParse(tryParseJson(output));
  if (!parsed.success) {
    throw helperError(program, 'its output is not valid credentials');
  }
  const { Username, Secret } = parsed.data;
  return Username === TOKEN_USER ? { identityToken: Secret } : { username: Username, password: Secret };
}

async function runHelper(program: string, input: string): Promise<{ code: number | null; output: string }> {
  try {
    const { exitCode, stdout } = await run(program, ['get'], {
      cwd: '/',
      env: await helperEnvironment(),
      input: `${input}\n`,
      timeoutMs: TIMEOUT_MS,
      stdoutBytesMax: OUTPUT_BYTES_MAX,
      discard: 'stderr',
    });
    return { code: exitCode, output: stdout.toString() };
  } catch (error) {
    const isMissing = isErrno(error, 'ENOENT');
    throw helperError(program, isMissing ? 'it is not installed' : errorMessage(error));
  }
}

function helperError(program: string, reason: string): SwarmError {
  return new SwarmError('failed_precondition', `${program} returned no credentials: ${reason}`);
}
