import { defined, errorMessage } from '@skep/kernel';
import {
  STACK_LABEL,
  payloadTemplate,
  type ConfigReference,
  type FileTarget,
  type SecretReference,
} from '@skep/model';
import { readSetting } from '@skep/model/settings';
import { UNCHANGED } from '@skep/model/unchanged';
import { VAULT_LABEL } from '@skep/model/vault';

import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import { limitedAt } from '../diagnostics/limit-finding.ts';
import { pathFrom } from '../files/stack-files.ts';
import type { ComposePayload, ComposeService } from '../shape/compose-file.ts';
import { toRecord } from '../shape/scalars.ts';
import type { BundledFile } from './bundled-files.ts';
import { declaredName } from './names.ts';
import type { PayloadSpec } from './payload-spec.ts';
import { lastOfEach, type StackContext } from './stack-context.ts';

const DEFAULT_MODE = 0o444;

/** Returns the secret and config references of a service, by name. The control plane resolves them to IDs. */
export function payloadReferences(
  service: ComposeService,
  path: DocumentPath,
  context: StackContext,
  bundled: readonly BundledFile[],
): { secrets?: SecretReference[]; configs?: ConfigReference[] } {
  const all = (kind: 'secrets' | 'configs') => [
    ...lastOfEach(references(service[kind], { kind, path, context }), ({ file }) =>
      pathFrom(kind === 'secrets' ? '/run/secrets' : '/', file.name),
    ),
    ...bundled.filter((file) => file.kind === kind),
  ];
  const secrets = all('secrets').map(({ name, file }) => ({ secretId: '', secretName: name, file }));
  const configs = all('configs').map(({ name, file }) => ({ configId: '', configName: name, file }));
  return { ...(secrets.length > 0 ? { secrets } : {}), ...(configs.length > 0 ? { configs } : {}) };
}

interface ReferenceContext {
  readonly kind: 'secrets' | 'configs';
  readonly path: DocumentPath;
  readonly context: StackContext;
}

function references(
  items: ComposeService['secrets'],
  { kind, path, context }: ReferenceContext,
): { name: string; file: FileTarget }[] {
  return (items ?? []).flatMap((item, index) => {
    const { source, target, uid, gid, mode } = typeof item === 'string' ? { source: item } : item;
    const declared = source === undefined ? undefined : context.file[kind]?.get(source);
    if (source === undefined || declared === undefined) {
      const singular = kind.slice(0, -1);
      const message =
        source === undefined
          ? `source is required; set it to the name of the ${singular}`
          : `${singular} "${source}" is not declared; add it under ${kind} at the top level`;
      context.report({ severity: 'error', path: [...path, kind, index], message });
      return [];
    }
    const fallback = kind === 'secrets' ? source : `/${source}`;
    return [
      {
        name: declaredName(context.stackName, source, declared),
        file: { name: target ?? fallback, uid: uid ?? '0', gid: gid ?? '0', mode: mode ?? DEFAULT_MODE },
      },
    ];
  });
}

/** Returns the secrets or configs of a stack: the declared ones, the bundled files, then the encrypted variables. */
export function toPayloads(kind: 'secrets' | 'configs', context: StackContext): PayloadSpec[] {
  return [
    ...declaredPayloads(kind, context),
    ...context.bundled.of(kind),
    ...(kind === 'secrets' ? context.encrypted.secrets : []),
  ];
}

function declaredPayloads(kind: 'secrets' | 'configs', context: StackContext): PayloadSpec[] {
  const referenced = [...(context.file.services?.values() ?? [])].flatMap((service) => service[kind] ?? []);
  const used = new Set(
    referenced.map((reference) => (typeof reference === 'string' ? reference : reference.source)),
  );
  return [...(context.file[kind] ?? [])].flatMap(([key, declared]) => {
    const name = declaredName(context.stackName, key, declared);
    if (declared.external?.isExternal === true) {
      return { name, labels: {} };
    }
    const labels = { ...toRecord(declared.labels), [STACK_LABEL]: context.stackName };
    const base = defined<PayloadSpec>({ name, labels, templating: declared.template_driver });
    if (kind === 'secrets' && VAULT_LABEL in labels) {
      return fromVault(base, { kind, key, declared }, context);
    }
    const found = findPayloadData(declared, context);
    if (found instanceof Uint8Array) {
      return limitedAt({ path: [kind, key], atKey: true }, () => {
        // The leader compiles each template again, on its main thread.
        context.budget.spend(found.length * (declared.template_driver === undefined ? 1 : 4));
        return withData({ ...base, data: found }, { kind, key, declared }, context);
      });
    }
    const isKept = context.kept === undefined ? found.isUnchanged : context.kept.has(name) && found.isMissing;
    if (isKept) {
      return { ...base, isKept };
    }
    if (found.isMissing && !found.isUnchanged && !used.has(key)) {
      const group = { summary: `these unused ${kind} have no data and are not created`, subject: key };
      context.report({
        severity: 'warning',
        path: [kind, key],
        group,
        message: `${key} is unused and is not created: ${found.reason}`,
      });
      return [];
    }
    context.report({ severity: 'error', path: [kind, key], message: found.reason });
    return { name, labels };
  });
}

interface Declared {
  readonly kind: 'secrets' | 'configs';
  readonly key: string;
  readonly declared: ComposePayload;
}

function fromVault(
  secret: PayloadSpec,
  { kind, key, declared }: Declared,
  { report }: StackContext,
): PayloadSpec {
  const reference = readSetting(secret.labels, VAULT_LABEL);
  // An exported file has the placeholder as the content of every secret.
  const { file, environment, content = UNCHANGED, template_driver: driver } = declared;
  if ((file ?? environment ?? driver) !== undefined || content.trim() !== UNCHANGED) {
    const message =
      'a secret from Vault cannot have file, content, environment or template_driver; remove that key';
    report({ severity: 'error', path: [kind, key], message });
  }
  if (!reference.ok) {
    report({ severity: 'error', path: [kind, key, 'labels'], message: reference.error.message });
  }
  return reference.ok && reference.value !== undefined
    ? { ...secret, source: { type: 'vault', ...reference.value } }
    : secret;
}

/** Marks a secret file that SOPS has encrypted. Users can read a config, so it is never decrypted. */
function withData(
  payload: PayloadSpec & { readonly data: Uint8Array },
  at: Declared,
  context: StackContext,
): PayloadSpec {
  const { kind, key, declared } = at;
  const file = declared.file === undefined ? undefined : context.encrypted.parse(declared.file, payload.data);
  if (typeof file === 'object' && kind === 'secrets') {
    return { ...payload, source: { type: 'sops', file } };
  }
  if (file !== undefined) {
    const problem =
      typeof file === 'string'
        ? file
        : `${file.path} is encrypted with SOPS, but a config is not decrypted; make it a secret`;
    const message = `${problem}; until then, the container gets the encrypted file`;
    context.report({ severity: 'warning', path: [kind, key, 'file'], isDangerous: true, message });
  }
  checkTemplate(payload.data, at, context);
  return payload;
}

/** Rejects a template that does not compile. */
function checkTemplate(data: Uint8Array, { kind, key, declared }: Declared, { report }: StackContext): void {
  if (declared.template_driver === undefined) {
    return;
  }
  const { file, content } = declared;
  try {
    payloadTemplate(data, file ?? key);
  } catch (error) {
    const source = file === undefined ? (content === undefined ? 'environment' : 'content') : 'file';
    report({ severity: 'error', path: [kind, key, source], message: errorMessage(error) });
  }
}

/** Why there is no data. */
interface NoData {
  readonly reason: string;
  /** The value is the {@link UNCHANGED} placeholder. */
  readonly isUnchanged: boolean;
  /** The declaration is valid, but its file or variable was not provided. */
  readonly isMissing: boolean;
}

const noData = (reason: string, isMissing = true): NoData => ({ reason, isMissing, isUnchanged: false });

const NOT_KEPT: NoData = {
  reason: `${UNCHANGED} keeps the current value, but the cluster has none under this name; enter the value`,
  isMissing: true,
  isUnchanged: true,
};

function findPayloadData(declared: ComposePayload, { variables, files }: StackContext): Uint8Array | NoData {
  const sources = [declared.file, declared.content, declared.environment].filter(
    (source) => source !== undefined,
  );
  if (sources.length !== 1) {
    return noData('set exactly one of file, content, environment or external: true', false);
  }
  if (declared.file !== undefined) {
    return files.read(declared.file) ?? noData(notSent(declared.file, 'or use content'));
  }
  const text = declared.content ?? variables[declared.environment ?? ''];
  if (text === undefined) {
    return noData(`variable ${declared.environment ?? ''} is not set`);
  }
  return text.trim() === UNCHANGED ? NOT_KEPT : new TextEncoder().encode(text);
}

/** Formats the error for a missing file. It also fits a client that has searched the stack's directory. */
export function notSent(file: string, remedy: string): string {
  return `file "${file}" was not found; send it with the Compose file, ${remedy}`;
}
