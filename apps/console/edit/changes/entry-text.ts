import { formatHost } from '@skep/kernel/host-port';
import { isRecord } from '@skep/kernel/json';

import { valueText } from './value-text.ts';

type Entry = Readonly<Record<string, unknown>>;

/** The short syntax of an entry, and the options that it does not cover. */
type ShortForm = readonly [text: string, options: Entry];

const text = (value: unknown) => valueText('', value);
const joined = (...parts: unknown[]) =>
  parts
    .map(text)
    .filter((part) => part !== '')
    .join(':');
const unless = (value: unknown, fallback: unknown) => (value === fallback ? undefined : value);

function mount({ type, source, target, readOnly, ...options }: Entry): ShortForm {
  const implied = text(source).startsWith('/') ? 'bind' : 'volume';
  return [joined(source, target, readOnly === true ? 'ro' : ''), { type: unless(type, implied), ...options }];
}

function port({ hostIp, publishedPort, targetPort, protocol, publishMode, ...options }: Entry): ShortForm {
  const host = hostIp === undefined ? '' : `${formatHost(text(hostIp))}:`;
  const published = text(unless(publishedPort, 0));
  const prefix = host === '' && published === '' ? '' : `${host}${published}:`;
  const suffix = protocol === 'tcp' ? '' : `/${text(protocol)}`;
  return [`${prefix}${text(targetPort)}${suffix}`, { mode: unless(publishMode, 'ingress'), ...options }];
}

function fileReference(entry: Entry): ShortForm {
  const { secretName, configName, file, ...options } = entry;
  const source = text(secretName ?? configName);
  const { name, uid, gid, mode } = isRecord(file) ? file : ({} as Entry);
  return [
    joined(source, unless(name, source)),
    { uid: unless(uid, '0'), gid: unless(gid, '0'), mode: unless(mode, 0o444), ...options },
  ];
}

const SHORT_FORMS: Readonly<Record<string, (entry: Entry) => ShortForm>> = {
  'task.container.mounts': mount,
  'task.container.secrets': fileReference,
  'task.container.configs': fileReference,
  'task.container.ulimits': ({ name, soft, hard, ...options }) => [
    `${text(name)}=${joined(soft, hard)}`,
    options,
  ],
  'task.networks': ({ target, ...options }) => [text(target), options],
  'endpoint.ports': port,
};

function optionTexts(parent: string, options: Entry, prefix = ''): string[] {
  return Object.entries(options).flatMap(([key, value]) => {
    const path = `${prefix}${key}`;
    if (isRecord(value)) {
      return optionTexts(parent, value, `${path}.`);
    }
    const isFileMode = key === 'mode' && typeof value === 'number';
    const shown = isFileMode ? `0${value.toString(8)}` : entryText(`${parent}.${path}`, value);
    // The value has its own unit.
    const name =
      typeof value === 'number' ? path.replace(/(?:Bytes|Ns)$/, '').replace(/nanoCpus$/, 'cpus') : path;
    return value === undefined ? [] : [`${name}=${shown}`];
  });
}

/**
 * Formats a spec value. Mounts, ports, secrets, configs, networks and ulimits get the short syntax of a Compose file,
 * such as `data:/var/lib/data:ro`. Their other options follow in parentheses, so that no difference is hidden.
 */
export function entryText(path: string, value: unknown): string {
  const shortForm = SHORT_FORMS[path.replace(/\[\d+\]$/, '')];
  // An object that only one side has, such as the endpoint with its first port, arrives as one change.
  if (shortForm === undefined && isRecord(value)) {
    return optionTexts(path, value).join(' ');
  }
  const entries: readonly unknown[] = Array.isArray(value) ? value : [value];
  if (shortForm === undefined || !entries.every((entry) => isRecord(entry))) {
    return valueText(path, value);
  }
  return entries
    .map((entry) => {
      const [short, options] = shortForm(entry);
      const rest = optionTexts(path, options).join(' ');
      return rest === '' ? short : `${short} (${rest})`;
    })
    .join(', ');
}
