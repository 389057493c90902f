import type { AuditDetailPart } from '@skep/model';

import { LEGACY_TEMPLATES, legacyDetailParts } from './legacy-detail.ts';
import { fill, type Texts } from './texts.ts';

/** The codes of the parts of an audit detail. `text` is a part that is the same in every language, such as a list of fields. */
export type DetailCode = Exclude<keyof Texts['details'], 'withMore'> | 'text';

/** The fields of an audit entry that describe it. */
export interface Detailed {
  readonly detail?: string | undefined;
  readonly detailParts?: readonly AuditDetailPart[] | undefined;
}

/** Returns the codes and parameters of an audit entry's detail. */
export function detailPartsOf({ detail = '', detailParts }: Detailed): readonly AuditDetailPart[] {
  return detailParts ?? legacyDetailParts(detail);
}

/** Returns the detail of an audit entry in the reader's language, or its English text if a code is unknown. */
export function describeDetail(entry: Detailed, texts: Texts): string {
  const parts = detailPartsOf(entry);
  const objects = parts.filter(isAboutObject);
  const sections = [
    ...parts.filter((part) => !isAboutObject(part)).map(({ code, params }) => describe(code, params, texts)),
    ...(objects.length === 0 ? [] : [describeObjects(objects, texts)]),
  ];
  const [last = '', ...earlier] = sections.toReversed();
  const text = earlier.reduce((more, what) => fill(texts.details.withMore, { what, more }), last);
  return (sections.includes(undefined) ? undefined : text) ?? entry.detail ?? '';
}

/**
 * Returns the `detail` text to store with an audit entry, given the English texts. It uses the wording of 0.2.0, because
 * backups omit codes that follow from the text, and 0.2.0 skips records with codes when it restores a backup.
 */
export function storedDetail(detailParts: readonly AuditDetailPart[], english: Texts): string {
  return describeDetail(
    { detailParts },
    { ...english, details: { ...english.details, ...LEGACY_TEMPLATES } },
  );
}

function isAboutObject({ params }: AuditDetailPart): boolean {
  return params?.['kind'] !== undefined;
}

function describe(code: string, params: AuditDetailPart['params'], texts: Texts): string | undefined {
  const templates: Readonly<Record<string, string>> = texts.details;
  const template = code === 'text' ? '{what}' : templates[code];
  return typeof template === 'string' ? fill(template, params ?? {}) : undefined;
}

/** Groups what a deploy did by operation: `created service web, network net; removed config old`. */
function describeObjects(parts: readonly AuditDetailPart[], texts: Texts): string | undefined {
  const kinds: Readonly<Record<string, string>> = texts.terms;
  const groups = [...new Set(parts.map(({ code }) => code))].map((code) => {
    const names = parts
      .filter((part) => part.code === code)
      .map(({ params: { kind = '', name = '' } = {} }) => `${kinds[kind] ?? kind} ${name}`);
    return describe(code, { what: names.join(', ') }, texts);
  });
  return groups.includes(undefined) ? undefined : groups.join('; ');
}
