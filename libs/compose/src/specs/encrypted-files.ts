import { sha256Hex } from '@skep/kernel';
import { STACK_LABEL, type SecretReference } from '@skep/model';
import { VARIABLE_TARGET_PREFIX, variableNameProblem } from '@skep/model/secret-variables';

import { parseSopsFile, sopsBudget, sopsVariableName, type SopsFile } from '../files/sops-file.ts';
import { normalizePath } from '../files/stack-files.ts';
import { scopedName } from './names.ts';
import type { PayloadSpec } from './payload-spec.ts';

/** Leaves space for a hash, and for the numeric suffix that a replaced object gets. */
const NAME_PREFIX_MAX = 50;
const VARIABLES_MAX = 200;

/** Collects the variables of env files that SOPS has encrypted. Each becomes a secret, so that no spec has its value. */
export class EncryptedFiles {
  readonly #stackName: string;
  readonly #files = new Map<Uint8Array, SopsFile | string | undefined>();
  readonly #budget = sopsBudget();
  readonly #secrets = new Map<string, PayloadSpec>();

  constructor(stackName: string) {
    this.#stackName = stackName;
  }

  get secrets(): PayloadSpec[] {
    return [...this.#secrets.values()];
  }

  /** Like {@link parseSopsFile}. A file is parsed once, so that it is also decrypted once. */
  parse(path: string, bytes: Uint8Array): SopsFile | string | undefined {
    if (!this.#files.has(bytes)) {
      this.#files.set(bytes, parseSopsFile(normalizePath(path), bytes, this.#budget));
    }
    return this.#files.get(bytes);
  }

  /** Returns the secret of each variable of an env file, or why the file cannot be one. */
  variablesOf(file: SopsFile, isRaw: boolean): Map<string, PayloadSpec> | string {
    const { path, values } = file;
    const names = values.map(sopsVariableName);
    if (!file.isFlat) {
      return `${path} is not a list of variables for SOPS; encrypt it with --input-type dotenv, or use YAML or JSON without nested values`;
    }
    if (names.length > VARIABLES_MAX) {
      return `${path} has more than ${String(VARIABLES_MAX)} variables, each of which becomes a secret; move those that are not secret to a plain env file`;
    }
    const problem = names.map(variableNameProblem).find((each) => each !== undefined);
    if (problem !== undefined) {
      return `${path}: ${problem}`;
    }
    const secretOf = (variable: string, index: number): PayloadSpec => {
      const hash = sha256Hex(new TextEncoder().encode(JSON.stringify([path, variable, isRaw]))).slice(0, 8);
      return {
        name: `${scopedName(this.#stackName, variable).slice(0, NAME_PREFIX_MAX)}-${hash}`,
        labels: { [STACK_LABEL]: this.#stackName },
        source: { type: 'sops', file, variable: { index, isRaw } },
      };
    };
    return new Map(names.map((name, index) => [name, secretOf(name, index)]));
  }

  /** Adds a secret to the stack, and returns the reference that sets a variable from it. */
  use(variable: string, secret: PayloadSpec): SecretReference {
    this.#secrets.set(secret.name, secret);
    const file = { name: VARIABLE_TARGET_PREFIX + variable, uid: '0', gid: '0', mode: 0o444 };
    return { secretId: '', secretName: secret.name, file };
  }
}
