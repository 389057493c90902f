import { Document, visit } from 'yaml';

import { defined, escapeControls } from '@skep/kernel';
import { hasUnicodeSpaces } from '@skep/kernel/pasted-yaml';
import { STACK_LABEL, type NetworkSpec, type ServiceSpec } from '@skep/model';
import { UNCHANGED } from '@skep/model/unchanged';

import { keyInStack } from '../specs/names.ts';
import { exportService } from './export-service.ts';
import { withoutLabels } from './format.ts';
import { ObjectKeys } from './object-keys.ts';
import { VolumeDeclarations } from './volume-declarations.ts';

export interface ExportedPayload {
  readonly name: string;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** Set for configs. Secret data is never exported. */
  readonly data?: Uint8Array | undefined;
  readonly templating?: 'golang' | undefined;
}

/** The cluster objects of a stack. Any other object that a service refers to is exported as external. */
export interface ExportInput {
  readonly name: string;
  /** Networks are referred to by name. */
  readonly services: readonly ServiceSpec[];
  readonly networks: readonly NetworkSpec[];
  readonly secrets: readonly ExportedPayload[];
  readonly configs: readonly ExportedPayload[];
  readonly failureAction?: 'rollback' | undefined;
}

/**
 * Generates a Compose file that reproduces a stack. Secrets get the {@link UNCHANGED} placeholder. Comments at the top list
 * the settings that Compose cannot express.
 */
export function exportStack({
  name,
  services,
  networks,
  secrets,
  configs,
  failureAction,
}: ExportInput): string {
  const keys = {
    networks: new ObjectKeys(name, networks),
    secrets: new ObjectKeys(name, secrets),
    configs: new ObjectKeys(name, configs),
    volumes: new VolumeDeclarations(name),
  };
  const entries = services.map((spec) => {
    const key = keyInStack(name, spec.name) ?? spec.name;
    return [key, exportService(key, spec, { ...keys, stackName: name })] as const;
  });
  const file = {
    'x-skep': defined({ failure_action: failureAction }),
    services: Object.fromEntries(entries),
    networks: {
      ...Object.fromEntries(networks.map((spec) => exportNetwork(spec, keys.networks))),
      ...keys.networks.external(),
    },
    volumes: keys.volumes.declared(),
    secrets: {
      ...Object.fromEntries(secrets.map((secret) => exportPayload(secret, keys.secrets))),
      ...keys.secrets.external(),
    },
    configs: {
      ...Object.fromEntries(configs.map((config) => exportPayload(config, keys.configs))),
      ...keys.configs.external(),
    },
  };
  const warnings = services.flatMap((spec) =>
    omissionsOf(spec).map((setting) => `# Warning: this file lacks ${setting} of ${spec.name}.\n`),
  );
  const sections = Object.entries(file).filter(([, value]) => Object.keys(value).length > 0);
  return warnings.join('') + toYaml(Object.fromEntries(sections));
}

function exportNetwork(spec: NetworkSpec, keys: ObjectKeys): [string, object | null] {
  const { name, labels, driverOpts, internal, attachable, ipv6, ipam } = spec;
  const configs = ipam?.configs?.map(({ subnet, gateway, range, auxAddresses }) =>
    defined({ subnet, gateway, ip_range: range, aux_addresses: auxAddresses }),
  );
  const definition = defined({
    name: keys.explicitName(name),
    labels: withoutLabels(labels, [STACK_LABEL]),
    driver_opts: driverOpts,
    internal,
    attachable,
    enable_ipv6: ipv6,
    ipam: ipam && defined({ driver: ipam.driver, config: configs, options: ipam.options }),
  });
  return [keys.keyOf(name), Object.keys(definition).length === 0 ? null : definition];
}

function exportPayload(
  { name, labels, data, templating }: ExportedPayload,
  keys: ObjectKeys,
): [string, object] {
  return [
    keys.keyOf(name),
    defined({
      name: keys.explicitName(name),
      content: textOf(data) ?? UNCHANGED,
      labels: withoutLabels(labels, [STACK_LABEL]),
      template_driver: templating,
    }),
  ];
}

/** Returns undefined for binary data, and for text that YAML would not preserve. */
function textOf(data: Uint8Array | undefined): string | undefined {
  if (data === undefined) {
    return undefined;
  }
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(data);
    return /[^\t\n\u0020-\uFFFD]/.test(text) || text.startsWith('\uFEFF') ? undefined : text;
  } catch {
    return undefined;
  }
}

/**
 * Serializes the file. `$` is escaped as `$$` to prevent interpolation. Values with control characters or unusual
 * whitespace are quoted.
 */
function toYaml(file: object): string {
  const document = new Document(file, { version: '1.2' });
  visit(document, {
    Scalar: (key, node) => {
      if (typeof node.value === 'string' && escapeControls(node.value) !== node.value) {
        node.type = 'QUOTE_DOUBLE';
      }
      if (key !== 'key' && typeof node.value === 'string') {
        if (hasUnicodeSpaces(node.value)) {
          node.type = 'QUOTE_DOUBLE';
        }
        node.value = node.value.replaceAll('$', '$$$$');
      }
    },
  });
  return escapeControls(document.toString({ lineWidth: 0, doubleQuotedAsJSON: true }));
}

/** Describes the settings of a service that have an effect, but that a single Compose file cannot express. */
function omissionsOf({ mode, task }: ServiceSpec): string[] {
  const { placement, resources } = task;
  const isLimitedJob = mode.type === 'replicated-job' && mode.maxConcurrent < mode.totalCompletions;
  const hasNamedResources = resources?.reservations?.generic?.some(({ value }) => typeof value === 'string');
  return [
    ...(isLimitedJob ? [`the limit of ${String(mode.maxConcurrent)} concurrent tasks`] : []),
    ...((placement?.platforms?.length ?? 0) > 1 ? ['all platforms except the first'] : []),
    ...(hasNamedResources === true ? ['the named generic resources'] : []),
  ];
}
