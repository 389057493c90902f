import {
  hasSopsMac,
  renderSopsFile,
  renderSopsVariable,
  type PayloadSpec,
  type SopsFile,
  type SopsVariable,
} from '@skep/compose';
import type { FieldProblem } from '@skep/contract';
import { SwarmError, errorMessage, isSwarmError, unwrap } from '@skep/kernel';
import type { Secret } from '@skep/model';
import { VAULT_LABEL } from '@skep/model/vault';
import { projectOf } from '@skep/store';

import type { ReadsState } from '../../consensus/state/state-access.ts';
import type { VaultPort } from '../vault/vault-reader.ts';
import { vaultValueOf, type VaultValues } from '../vault/vault-session.ts';
import { decryptSopsFile, sopsSeedsOf, toSopsIdentity, type SopsIdentity } from './sops.ts';
import type { ParsedStack } from './stack-sources.ts';

type Ports = ReadsState & { readonly vault: Pick<VaultPort, 'read'> };

/** Gives the secrets from SOPS and Vault their values. From here on, they are ordinary secrets of the stack. */
export async function withSecretValues(ports: Ports, parsed: ParsedStack): Promise<ParsedStack> {
  const { stack, ...rest } = parsed;
  if (stack?.secrets.some(({ source }) => source !== undefined) !== true) {
    return parsed;
  }
  const resolver = new SecretResolver(
    ports,
    ports.view((tx) => projectOf(tx, stack.name)),
  );
  const errors = new Map<string, FieldProblem>();
  const secrets = await Promise.all(
    stack.secrets.map((secret) =>
      resolver.resolve(secret).catch((error: unknown) => {
        if (!isSwarmError(error)) {
          throw error;
        }
        // The variables of one file have the same error.
        errors.set(error.message, { path: secret.name, code: 'secret_source', message: error.message });
        return secret;
      }),
    ),
  );
  const warnings = [...rest.warnings, ...resolver.warnings];
  return errors.size === 0
    ? { ...rest, warnings, stack: { ...stack, secrets } }
    : { ...rest, warnings, errors: [...errors.values()] };
}

/** Resolves the secrets of one deploy. Each file is decrypted once, and each path is read once. */
class SecretResolver {
  readonly warnings: FieldProblem[] = [];
  readonly #ports: Ports;
  readonly #project: string;
  readonly #files = new Map<SopsFile, Promise<Uint8Array[] | undefined>>();
  readonly #paths = new Map<string, Promise<VaultValues>>();
  #identities: Promise<SopsIdentity[]> | undefined;

  constructor(ports: Ports, project: string) {
    this.#ports = ports;
    this.#project = project;
  }

  async resolve({ source, ...secret }: PayloadSpec): Promise<PayloadSpec> {
    if (source === undefined) {
      return secret;
    }
    return source.type === 'vault'
      ? this.#fromVault(secret, source)
      : this.#fromSops(secret, source.file, source.variable);
  }

  #stored(name: string): Secret | undefined {
    return this.#ports.view((tx) => tx.byName('secret', name));
  }

  /** An outage of Vault must not block a release or a rollback, so a secret that exists keeps its value. */
  async #fromVault(
    secret: PayloadSpec,
    reference: { readonly path: string; readonly key: string },
  ): Promise<PayloadSpec> {
    const { name, labels } = secret;
    const values = this.#paths.get(reference.path) ?? this.#ports.vault.read(this.#project, reference.path);
    this.#paths.set(reference.path, values);
    try {
      return { ...secret, data: vaultValueOf(await values, reference) };
    } catch (cause) {
      if (this.#stored(name)?.spec.labels?.[VAULT_LABEL] !== labels[VAULT_LABEL]) {
        throw new SwarmError('failed_precondition', `secret ${name}: ${errorMessage(cause)}`, { cause });
      }
      const message = `secret ${name} keeps its current value: ${errorMessage(cause)}`;
      this.warnings.push({ path: name, code: 'vault_failed', message });
      return { ...secret, isKept: true };
    }
  }

  async #fromSops(
    secret: PayloadSpec,
    file: SopsFile,
    variable: SopsVariable | undefined,
  ): Promise<PayloadSpec> {
    this.#identities ??= Promise.all(
      this.#ports.view((tx) => sopsSeedsOf(tx, this.#project)).map(toSopsIdentity),
    );
    const identities = await this.#identities;
    const decrypting = this.#files.get(file) ?? decryptSopsFile(file, identities);
    this.#files.set(file, decrypting);
    const plain = await decrypting;
    if (plain === undefined) {
      return this.#keepEncrypted(secret, file, identities[0]?.recipient ?? '');
    }
    if (secret.templating !== undefined) {
      // The error of a template quotes it.
      throw new SwarmError(
        'invalid_argument',
        `${file.path} is encrypted, so it cannot be a template; remove template_driver`,
      );
    }
    return {
      ...secret,
      data: variable === undefined ? renderSopsFile(file, plain) : variableData(file, plain, variable),
    };
  }

  /** A container can decrypt a secret file with its own key. Ciphertext never replaces a plain value. */
  #keepEncrypted(secret: PayloadSpec, { path }: SopsFile, recipient: string): PayloadSpec {
    const problem = `${path} is not encrypted for the SOPS key of project ${this.#project}`;
    const remedy = `add ${recipient} to .sops.yaml, and run "sops updatekeys ${path}"`;
    const stored = this.#stored(secret.name);
    if (secret.data === undefined || (stored !== undefined && !hasSopsMac(stored.data))) {
      throw new SwarmError('invalid_argument', `${problem}; ${remedy}`);
    }
    const message = `${problem}, so the container gets it encrypted; for Skep to decrypt it, ${remedy}`;
    this.warnings.push({ path: secret.name, code: 'sops_other_key', message });
    return secret;
  }
}

function variableData(file: SopsFile, plain: readonly Uint8Array[], variable: SopsVariable): Uint8Array {
  const value = unwrap(renderSopsVariable(file, plain, variable));
  // A node removes one final line ending. It also lets the value be empty, which a secret cannot be.
  return new TextEncoder().encode(value + (value.endsWith('\r') ? '\r\n' : '\n'));
}
