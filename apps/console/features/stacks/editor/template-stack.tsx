'use client';

import { useRouter } from 'next/navigation';
import { useCallback, useLayoutEffect, useState } from 'react';
import { useLocale, useTranslations } from 'use-intl';

import { qualifiedName } from '@skep/model/project-names';
import { STACK_LABEL } from '@skep/model/stack-label';
import { UNCHANGED } from '@skep/model/unchanged';
import {
  DOMAIN_VARIABLE,
  defaultDataNode,
  defaultValues,
  earlierData,
  isGenerated,
  isValidDomain,
  missingParameters,
  selectVariant,
  variantSources,
  type Template,
} from '@skep/templates';

import { call } from '../../../api/call.ts';
import { useProjectSelection } from '../../../api/project.ts';
import { currentData, useQuery } from '../../../api/use-request.ts';
import { usePlacements } from '../../../api/use-volumes.ts';
import { RestoredDraft } from '../../../components/changes/restored-draft.tsx';
import type { Draft } from '../../../edit/drafts/use-draft.ts';
import { carryEdits } from '../../../edit/files/carry-edits.ts';
import { useRows } from '../../../live/live.tsx';
import { routes } from '../../../navigation/routes.ts';
import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { useLeaveGuard } from '../../../ui/browser/leave-guard.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { Loading } from '../../../ui/layout/states.tsx';
import { useUserDraft } from '../../session/use-user-draft.ts';
import { splitTemplateName } from '../templates/catalog.ts';
import { TemplateSummary } from '../templates/template-summary.tsx';
import type { DeployedStack } from './deployed-passwords.tsx';
import { StackEditor } from './stack-editor.tsx';
import { redactTemplateDraft, type TemplateDraft } from './template-draft.ts';
import { TemplateFields } from './template-fields.tsx';

const DeployedPasswords = lazyDialog(
  async () => (await import('./deployed-passwords.tsx')).DeployedPasswords,
);

type Values = Readonly<Record<string, string>>;

const randomBytes = (count: number): Uint8Array => crypto.getRandomValues(new Uint8Array(count));

const pick = (values: Values, parameters: Template['questions']): Values =>
  Object.fromEntries(parameters.map(({ name }) => [name, values[name] ?? '']));

/** Stack editor for a template. Its passwords stay in memory, and are shown once more after the deploy. */
export function TemplateStack({ template }: { readonly template: Template }) {
  const router = useRouter();
  const { source } = template;
  const { name } = splitTemplateName(template.name);
  const redact = useCallback((value: TemplateDraft) => redactTemplateDraft(template, value), [template]);
  const draft = useUserDraft(
    `template/${template.name}`,
    { name, source, origin: source, variables: {} },
    redact,
  );
  const [deployed, setDeployed] = useState<DeployedStack>();
  const open = (stack: DeployedStack) => router.push(routes.stack({ name: stack.name }));
  if (deployed !== undefined && deployed.passwords.length > 0) {
    return <DeployedPasswords {...deployed} onClose={() => open(deployed)} />;
  }
  if (deployed !== undefined || draft.value === undefined) {
    return <Loading />;
  }
  return (
    <TemplateForm
      template={template}
      draft={draft}
      value={draft.value}
      onDeployed={(stack) => {
        draft.done();
        setDeployed(stack);
        if (stack.passwords.length === 0) {
          open(stack);
        }
      }}
    />
  );
}

interface TemplateFormProps {
  readonly template: Template;
  readonly draft: Draft<TemplateDraft | undefined>;
  readonly value: TemplateDraft;
  readonly onDeployed: (stack: DeployedStack) => void;
}

/** Returns the values of a template's variables, and the passwords among them that a deploy would set. */
function useTemplateVariables({ template, draft: { set }, value }: TemplateFormProps) {
  const dataNode = defaultDataNode(useRows('nodes'));
  const stack = qualifiedName(useProjectSelection().selected, value.name.trim());
  const exists = useRows('stacks').some(({ name }) => name === stack);
  const generated = template.questions.filter(isGenerated);
  const placements = usePlacements();
  const hasSecrets = useRows('secrets').some(({ spec }) => spec.labels?.[STACK_LABEL] === stack);
  const earlier = earlierData(stack, { copies: placements.data?.items, hasSecrets });
  const keepsSecrets = exists || earlier.keepsSecrets;
  const lockedVolumes = exists || generated.length === 0 ? [] : earlier.lockedVolumes;
  const passwords = generated.filter(({ kind }) => kind === 'password');
  const stored = currentData(
    useQuery(exists ? stack : undefined, (signal) => call('getStackSource', { params: { stack }, signal })),
  );
  // A stack lacks the secrets that its template has gained since the last deploy.
  const kept = generated.filter(
    ({ name }) => keepsSecrets && (stored === undefined || name in (stored.variables ?? {})),
  );
  // The restored passwords count as defaults, so that discarding the draft does not replace them.
  const [defaults] = useState<Values>(() => {
    const fresh = defaultValues(template, { node: undefined, randomBytes });
    return { ...fresh, ...pick({ ...fresh, ...value.variables }, passwords) };
  });
  const values = { ...defaults, ...value.variables };
  // The user can copy a password without editing anything, so it joins the draft at once. A passive effect could run
  // after the first keystroke, and overwrite it.
  useLayoutEffect(() => {
    if (passwords.some(({ name }) => !(name in value.variables))) {
      set({ ...value, variables: { ...value.variables, ...pick(values, passwords) } });
    }
  });
  const nodes = template.questions.filter(({ kind }) => kind === 'node');
  const variables: Values = {
    ...(dataNode === undefined ? {} : Object.fromEntries(nodes.map(({ name }) => [name, dataNode]))),
    ...values,
    // A new password would lock an existing stack out of its data.
    ...Object.fromEntries(kept.map(({ name }) => [name, UNCHANGED])),
  };
  /** Returns the draft's variables after the editor has changed `variables`. */
  const toEntered = (next: Values): Values => ({
    ...Object.fromEntries(
      Object.entries(next).filter(([key]) => !generated.some(({ name }) => name === key)),
    ),
    ...pick(values, passwords),
  });
  return {
    variables,
    exists,
    kept,
    keepsSecrets,
    lockedVolumes,
    passwords: passwords.filter((each) => !kept.includes(each)),
    toEntered,
  };
}

function TemplateForm(props: TemplateFormProps) {
  const { template, draft, value, onDeployed } = props;
  const t = useTranslations('templates');
  const locale = useLocale();
  const { variables, exists, kept, keepsSecrets, lockedVolumes, passwords, toEntered } =
    useTemplateVariables(props);
  useLeaveGuard(passwords.length > 0);
  /** Number of deploy attempts with missing parameters. */
  const [tries, setTries] = useState(0);
  const variant = selectVariant(template, variables);
  const isComplete =
    missingParameters(variant, variables).length === 0 && isValidDomain(variables[DOMAIN_VARIABLE] ?? '');
  const locked =
    lockedVolumes.length === 0 ? undefined : t('dataLocked', { volumes: lockedVolumes.join(', ') });
  const obstacle = locked ?? (isComplete ? undefined : t('parametersMissing'));
  const isOutdated = !variantSources(template).includes(value.origin);
  const resolveConflict = (source: string) => draft.set({ ...value, source, origin: variant.source });
  const setParameter = (name: string, text: string) => {
    const next = { ...value.variables, [name]: name === DOMAIN_VARIABLE ? text.trim() : text };
    const origin = selectVariant(template, next).source;
    const source =
      origin === value.origin || isOutdated ? undefined : carryEdits(value.source, value.origin, origin);
    draft.set({ ...value, variables: next, ...(source === undefined ? {} : { source, origin }) });
  };
  return (
    <>
      <div className="space-y-3 px-4 pt-3 sm:px-6">
        <TemplateSummary template={template} />
        {draft.restoredAtMs === undefined ? null : (
          <RestoredDraft savedAtMs={draft.restoredAtMs} onDiscard={draft.discard} />
        )}
        {draft.lostSecrets && passwords.length > 0 ? (
          <Banner tone="warn" role="status">
            {t('passwordRegenerated')}
          </Banner>
        ) : null}
        {keepsSecrets ? (
          <Banner tone="warn">{t(exists ? 'stackExists' : 'dataExists', { name: value.name.trim() })}</Banner>
        ) : null}
        {locked === undefined ? null : <Banner tone="bad">{locked}</Banner>}
        {value.origin === variant.source ? null : (
          <Banner
            tone="warn"
            role="status"
            actions={
              <>
                <Button onClick={() => resolveConflict(value.source)}>{t('keepFile')}</Button>
                <Button onClick={() => resolveConflict(variant.source)}>{t('resetFile')}</Button>
              </>
            }
          >
            {t(isOutdated ? 'templateChanged' : 'domainConflict')}
          </Banner>
        )}
      </div>
      <StackEditor
        value={{ ...value, variables }}
        isNameFixed={false}
        waitsFor={obstacle === undefined ? undefined : { text: obstacle, onTry: () => setTries(tries + 1) }}
        onDeployed={(stack) => {
          const shown = passwords.map(({ name, ask }) => ({
            label: ask[locale],
            text: variables[name] ?? '',
          }));
          onDeployed({ name: stack, passwords: shown });
        }}
        onChange={({ variables: next, ...rest }) => {
          draft.set({ ...value, ...rest, variables: next === variables ? value.variables : toEntered(next) });
        }}
        templateVariables={variant.questions.map(({ name }) => name)}
        templateFields={
          <TemplateFields
            parameters={variant.questions.filter((each) => !kept.includes(each))}
            values={variables}
            tries={tries}
            onChange={setParameter}
          />
        }
      />
    </>
  );
}
