import { StackTemplate, StackTemplateParameter } from '@skep/model';

import { text } from '../shape/scalars.ts';
import { byKind, list, oneOf, scalar, settings, type Output, type Shape } from '../shape/shapes.ts';

/** A text for display. Line breaks and control characters become spaces. */
function line(lengthMax: number): Shape<string> {
  return scalar(
    (tree) => (tree.text.length > lengthMax ? undefined : tree.text.replace(/[\s\p{Cc}]+/gu, ' ').trim()),
    `a text of at most ${String(lengthMax)} characters`,
  );
}

/** One text for both languages, or `{en, fr}`, where each defaults to the other. */
function localized(lengthMax: number): Shape<StackTemplate['about']> {
  const one = line(lengthMax);
  const byLanguage = settings({ en: one, fr: one });
  const both = ({ en, fr }: Output<typeof byLanguage> = {}): StackTemplate['about'] | undefined => {
    const first = en ?? fr;
    return first === undefined ? undefined : { en: first, fr: fr ?? first };
  };
  return byKind({
    scalar: (cursor, report) => {
      const en = one(cursor, report);
      return en === undefined ? undefined : both({ en });
    },
    map: (cursor, report) => both(byLanguage(cursor, report)),
  });
}

const webUrl = scalar((tree) => {
  const url = tree.text.length > 2048 ? null : URL.parse(tree.text);
  return url?.protocol === 'https:' || url?.protocol === 'http:' ? url.href : undefined;
}, 'an http:// or https:// URL');

const parameter = settings({
  name: text,
  kind: oneOf(...StackTemplateParameter.shape.kind.options),
  label: localized(200),
  default: text,
  example: line(200),
});
export type DeclaredParameter = Output<typeof parameter>;

/** The top-level `x-template` block of a Compose file. */
export const templateBlock = settings({
  title: line(100),
  description: localized(500),
  category: oneOf(...StackTemplate.shape.category.options),
  version: line(40),
  keywords: list(line(40)),
  homepage: webUrl,
  parameters: list(parameter),
});
