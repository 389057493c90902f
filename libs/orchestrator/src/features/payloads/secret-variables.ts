import type { ContainerSpec, Secret } from '@skep/model';
import { secretVariableOf, variableNameProblem, variableValueProblem } from '@skep/model/secret-variables';
import { servicesReferencing, type ReadTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';

/** Half of the kernel's default limit for the arguments and the environment of a process. */
const TOTAL_BYTES_MAX = 1024 * 1024;

/**
 * Validates the secrets that a container gets as environment variables. The references must be resolved. The node
 * checks the value of a template, after it has rendered it.
 * @throws SwarmError `invalid_argument`.
 */
export function assertSecretVariables(
  tx: ReadTx,
  { secrets = [], configs = [], env = [] }: ContainerSpec,
): void {
  const config = configs.findIndex(({ file }) => secretVariableOf(file.name) !== undefined);
  if (config !== -1) {
    throw invalidField(
      `task.container.configs[${String(config)}]`,
      `config ${configs[config]?.configName ?? ''} cannot be an environment variable; use a secret, or a file path as the target`,
    );
  }
  let totalBytes = 0;
  for (const [index, { secretId, secretName, file }] of secrets.entries()) {
    const variable = secretVariableOf(file.name);
    const secret = tx.get('secret', secretId);
    if (variable === undefined || secret === undefined) {
      continue;
    }
    const path = `task.container.secrets[${String(index)}]`;
    const nameProblem = variableNameProblem(variable);
    if (nameProblem !== undefined) {
      throw invalidField(path, `secret ${secretName}: ${nameProblem}`);
    }
    if (env.some((line) => line === variable || line.startsWith(`${variable}=`))) {
      throw invalidField(
        path,
        `variable ${variable} is set both in the environment and by secret ${secretName}; remove one of the two`,
        'duplicate',
      );
    }
    assertValue(secret, variable, path);
    totalBytes += secret.data.length;
    if (totalBytes > TOTAL_BYTES_MAX) {
      throw invalidField(
        path,
        'the secret variables of a service exceed 1 MiB; mount large secrets as files',
      );
    }
  }
}

/**
 * Rejects a new value that a service could not take as its variable. Services are updated after the value is stored, so
 * the rotation would otherwise stop halfway.
 */
export function assertRotatedVariables(tx: ReadTx, secret: Secret, data: Uint8Array): void {
  for (const { spec } of servicesReferencing(tx, 'secret', secret.id)) {
    for (const { secretId, file } of spec.task.container.secrets ?? []) {
      const variable = secretVariableOf(file.name);
      if (secretId === secret.id && variable !== undefined) {
        assertValue({ ...secret, data }, variable, 'data', `service ${spec.name}: `);
      }
    }
  }
}

function assertValue(
  { spec, data }: Pick<Secret, 'spec'> & { readonly data: Uint8Array },
  variable: string,
  path: string,
  prefix = '',
): void {
  const problem =
    spec.templating === undefined ? variableValueProblem(data, { secret: spec.name, variable }) : undefined;
  if (problem !== undefined) {
    throw invalidField(path, `${prefix}${problem}`);
  }
}
