'use client';

import { useState } from 'react';
import { useLocale, useTranslations } from 'use-intl';

import {
  DOMAIN_VARIABLE,
  UNCHANGED_SECRET,
  defaultDataNode,
  defaultValues,
  isGenerated,
  isValidDomain,
  missingParameters,
  selectVariant,
  type Template,
} from '@skep/templates';

import { carryEdits } from '../../../edit/files/carry-edits.ts';
import { useRows } from '../../../live/live.tsx';
import { routes } from '../../../navigation/routes.ts';
import { Button, LinkButton } from '../../../ui/controls/button.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { StackEditor } from './stack-editor.tsx';
import { TemplateFields } from './template-fields.tsx';

type Values = Readonly<Record<string, string>>;

const randomBytes = (count: number): Uint8Array => crypto.getRandomValues(new Uint8Array(count));
const noop = (): void => undefined;

/** Stack editor for a template. It saves no draft, because the parameters contain secrets. */
export function TemplateStack({ template }: { readonly template: Template }) {
  const t = useTranslations('templates');
  const locale = useLocale();
  const stacks = useRows('stacks');
  const dataNode = defaultDataNode(useRows('nodes'));
  const [text, setText] = useState({ name: template.name, source: template.source });
  const [values, setValues] = useState<Values>(() =>
    defaultValues(template, { node: undefined, randomBytes }),
  );
  /** The variant of the Compose file that the text is derived from. */
  const [origin, setOrigin] = useState(template.source);
  /** Number of deploy attempts with missing parameters. */
  const [tries, setTries] = useState(0);
  // A new password would lock an existing stack out of its data.
  const exists = stacks.some(({ name }) => name === text.name.trim());
  const hasNode = template.questions.some(({ kind }) => kind === 'node');
  const generated = template.questions.filter(isGenerated).map(({ name }) => name);
  const variables: Values = {
    ...(hasNode && dataNode !== undefined ? { NODE: dataNode } : {}),
    ...values,
    ...(exists ? Object.fromEntries(generated.map((name) => [name, UNCHANGED_SECRET])) : {}),
  };
  const variant = selectVariant(template, variables);
  const isConflict = origin !== variant.source;
  const isComplete =
    missingParameters(variant, variables).length === 0 && isValidDomain(variables[DOMAIN_VARIABLE] ?? '');
  const switchTo = (next: string, source: string | undefined) => {
    if (source !== undefined) {
      setText({ ...text, source });
      setOrigin(next);
    }
  };
  return (
    <>
      <div className="space-y-3 px-4 pt-3 sm:px-6">
        <div className="flex flex-wrap items-center gap-x-4 gap-y-2">
          <p className="min-w-0 flex-1 basis-72">{template.about[locale]}</p>
          <LinkButton href={routes.newStack({ way: 'template' })}>{t('allTemplates')}</LinkButton>
        </div>
        {exists ? <Banner tone="warn">{t('stackExists', { name: text.name.trim() })}</Banner> : null}
        {isConflict ? (
          <Banner
            tone="warn"
            role="status"
            actions={
              <>
                <Button onClick={() => switchTo(variant.source, text.source)}>{t('keepFile')}</Button>
                <Button onClick={() => switchTo(variant.source, variant.source)}>{t('resetFile')}</Button>
              </>
            }
          >
            {t('domainConflict')}
          </Banner>
        ) : null}
      </div>
      <StackEditor
        value={{ ...text, variables }}
        isNameFixed={false}
        waitsFor={
          isComplete
            ? undefined
            : {
                text: t('parametersMissing'),
                onTry: () => {
                  setTries(tries + 1);
                },
              }
        }
        onDone={noop}
        onChange={({ variables: next, ...rest }) => {
          setText(rest);
          if (next !== variables) {
            setValues({
              ...next,
              ...Object.fromEntries(generated.map((name) => [name, values[name] ?? ''])),
            });
          }
        }}
        templateVariables={variant.questions.map(({ name }) => name)}
        templateFields={
          <TemplateFields
            parameters={variant.questions}
            values={variables}
            exists={exists}
            tries={tries}
            onChange={(name, value) => {
              const next = { ...values, [name]: name === DOMAIN_VARIABLE ? value.trim() : value };
              const { source } = selectVariant(template, next);
              setValues(next);
              if (source !== origin) {
                switchTo(source, carryEdits(text.source, origin, source));
              }
            }}
          />
        }
      />
    </>
  );
}
