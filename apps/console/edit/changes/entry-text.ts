import { formatHost } from '@skep/kernel/host-port';
import { isRecord } from '@skep/kernel/json';

import { fieldLabel, splitPath, type Labels } from './field-labels.ts';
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
  return [
    `${prefix}${text(targetPort)}${suffix}`,
    { publishMode: unless(publishMode, 'ingress'), ...options },
  ];
}

function fileReference(entry: Entry): ShortForm {
  const { secretName, configName, secretId, configId, file, ...options } = entry;
  const source = text(secretName ?? configName);
  const { name, uid, gid, mode } = isRecord(file) ? file : ({} as Entry);
  return [
    joined(source, unless(name, source)),
    {
      file: { uid: unless(uid, '0'), gid: unless(gid, '0'), mode: unless(mode, 0o444) },
      version: secretId ?? configId,
      ...options,
    },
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

function optionTexts(parent: string, options: Entry, labels: Labels, prefix = ''): string[] {
  return Object.entries(options).flatMap(([key, value]) => {
    const path = `${prefix}${key}`;
    if (isRecord(value)) {
      return optionTexts(parent, value, labels, `${path}.`);
    }
    const isUserKey = splitPath(`${parent}.${key}`)[1] === key;
    const shown = entryText(`${parent}.${path}`.replace(/^\./, ''), value, labels);
    return value === undefined ? [] : [`${isUserKey ? path : fieldLabel(path, labels)}: ${shown}`];
  });
}

/**
 * Formats a spec value. Mounts, ports, secrets, configs, networks and ulimits get the short syntax of a Compose file,
 * such as `data:/var/lib/data:ro`. Their other options follow in parentheses, so that no difference is hidden.
 */
export function entryText(path: string, value: unknown, labels: Labels): string {
  const field = path.replace(/^spec\.|\[\d*\]$/g, '');
  if (Array.isArray(value)) {
    // The words of a command can contain commas and spaces.
    const isCommand = /(?:command|args|test)$/.test(field);
    return isCommand
      ? JSON.stringify(value)
      : value.map((entry) => entryText(field, entry, labels)).join(', ');
  }
  if (!isRecord(value)) {
    const shown = valueText(splitPath(field)[1] === '' ? field : '', value);
    return typeof value === 'boolean' ? (labels(shown) ?? shown) : shown;
  }
  const [short, options] = SHORT_FORMS[field]?.(value) ?? ['', value];
  const rest = optionTexts(field, options, labels).join(', ');
  return short === '' || rest === '' ? short + rest : `${short} (${rest})`;
}
