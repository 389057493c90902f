import { isRecord } from '@skep/kernel';
import { FILE_DIGEST_LABEL } from '@skep/model';
import { findSetting } from '@skep/model/settings';

import { MASKED_VALUE } from './schemas/permission.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * Returns a copy of a JSON value with its sensitive fields masked. The rules go by field name, so they cover a spec
 * wherever a response embeds it. The result still fits the schema of the value, and masking it again changes nothing.
 */
export function mask<T>(value: T): T {
  return maskField(value, '', '') as T;
}

function maskField(value: unknown, key: string, parent: string): unknown {
  if (typeof value === 'string') {
    return maskString(value, key, parent);
  }
  if (Array.isArray(value)) {
    return maskList(value, key, parent);
  }
  if (!isRecord(value)) {
    return value;
  }
  if (key === 'options' && (parent === 'driver' || parent === 'logDriver')) {
    return mapFields(value, (option, name) => maskOption(String(option), name));
  }
  const { path } = value;
  if ((key === 'changes' || key === 'drift') && typeof path === 'string') {
    return mapFields(value, (side, name) => (name === 'path' ? side : maskAtPath(side, path)));
  }
  return mapFields(value, (field, name) => maskField(field, name, key));
}

function maskList(list: readonly unknown[], key: string, parent: string): unknown[] {
  if (key === 'env') {
    return list.map((entry) => String(entry).replace(/=.*/s, `=${MASKED_VALUE}`));
  }
  if (key === 'command' || key === 'args') {
    return list.length === 0 ? [] : [MASKED_VALUE];
  }
  if (key === 'test' && parent === 'healthcheck') {
    // The first word is CMD, CMD-SHELL or NONE.
    return list.length < 2 ? [...list] : [list[0], MASKED_VALUE];
  }
  return list.map((item) => maskField(item, key, parent));
}

/** Labels that hold a digest of the spec, against which values could be guessed. */
const DIGEST_LABELS: ReadonlySet<string> = new Set(['com.docker.compose.config-hash', FILE_DIGEST_LABEL]);

const isSensitiveLabel = (name: string): boolean =>
  DIGEST_LABELS.has(name) || findSetting(name)?.isSensitive === true;

/** Reports whether a list filter `name=value` would confirm a guess at a masked label. */
export function isSensitiveLabelFilter(filter: string): boolean {
  return filter.includes('=') && isSensitiveLabel(filter.slice(0, filter.indexOf('=')));
}

/** Fields with an error message, which may quote a command line or mount options. */
const MESSAGE_FIELDS: ReadonlySet<string> = new Set(['err', 'error', 'message', 'headline']);

function maskString(text: string, key: string, parent: string): string {
  if (parent === 'requestHeaders') {
    return MASKED_VALUE;
  }
  if (parent === 'labels') {
    return isSensitiveLabel(key) ? MASKED_VALUE : text;
  }
  if (key === 'optionsDigest' || key === 'specHash' || (/(?:^|\.)cmd$/.test(key) && /\s/.test(text))) {
    return MASKED_VALUE;
  }
  const isParameter = parent === 'params' || parent === 'attributes';
  // A health check or hook runs with the secret variables of its container, and may print them.
  if (isParameter ? /(?:^|\.)last$/.test(key) : parent === 'probes') {
    return text === '' ? text : MASKED_VALUE;
  }
  return MESSAGE_FIELDS.has(key) || isParameter || text.includes('backup hook "') ? maskMessage(text) : text;
}

const HOOK = /(\b(?:(?:post_start|pre_stop)\b[^"]*|backup hook )")(.*)/s;
const HOOK_RESULT =
  /"((?: in container [\w.-]+)? (?:(?:exited with|s’est terminé avec le) code \d+|timed out after [\w.]*\w|could not be started))/;

/** Drops the command and the output of a hook. Either may contain quotes, so only known phrases are kept. */
function maskHook(_match: string, start: string, rest: string): string {
  return `${start}${MASKED_VALUE}"${HOOK_RESULT.exec(rest)?.[1] ?? ''}`;
}

/** A message may be truncated, so each pattern also matches without its closing delimiter. */
function maskMessage(text: string): string {
  return text
    .replace(HOOK, maskHook)
    .replace(/(\b(?:Last output|Dernière sortie\s): ).*/s, `$1${MASKED_VALUE}`)
    .replace(/(\bexec: ")(?:\\.|[^"\s\\])*\s.*/s, `$1${MASKED_VALUE}"`)
    .replace(/(^[^`]*`)[^`\s]*\s.*/s, `$1${MASKED_VALUE}\``)
    .replace(/(\bvolume plugin \S+ returned: ).*/s, `$1${MASKED_VALUE}`)
    .replace(/(, data: )(?:.*(?=: )|.*)/s, `$1${MASKED_VALUE}`);
}

/** The kind and the source of a volume stay visible, as in the list of volumes. */
function maskOption(value: string, name: string): string {
  const isPublic =
    name === 'type' ||
    (name === 'device' && !value.includes('@')) ||
    (name === 'o' && value.split(',').every((flag) => /^(?:r?bind|r[ow])$/.test(flag)));
  return isPublic ? value : MASKED_VALUE;
}

/** Masks one side of a change in a plan. The names of labels and options may contain dots. */
function maskAtPath(value: unknown, path: string): unknown {
  const [, record, name] = /(?:^|\.)(labels|options)\.(.+)$/s.exec(path) ?? [];
  if (name !== undefined && typeof value === 'string') {
    return record === 'labels' ? maskString(value, name, record) : maskOption(value, name);
  }
  const keys = path.replaceAll(/\[\d+\]/g, '').split('.');
  return maskField(value, keys.at(-1) ?? '', keys.at(-2) ?? '');
}

function mapFields(fields: Fields, map: (value: unknown, name: string) => unknown): Fields {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, map(value, name)]));
}
