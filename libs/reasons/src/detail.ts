import type { AuditDetailPart } from '@skep/model';

import { fill, type Texts } from './texts.ts';

/** The codes of the parts of an audit detail. `text` is a part that is the same in every language, such as a list of fields. */
export type DetailCode = Exclude<keyof Texts['details'], 'withMore'> | 'text';

/** The fields of an audit entry that describe it. */
export interface Detailed {
  readonly detail?: string | undefined;
  readonly detailParts?: readonly AuditDetailPart[] | undefined;
}

/** Returns the codes and parameters of an audit entry's detail. A detail without codes is free text. */
export function detailPartsOf({ detail = '', detailParts }: Detailed): readonly AuditDetailPart[] {
  return detailParts ?? (detail === '' ? [] : [{ code: 'text', params: { what: detail } }]);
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
