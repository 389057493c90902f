'use client';

import { useTranslations } from 'use-intl';

import { useRows } from '../../../live/live.tsx';
import { nodeName } from '../../../live/rows.ts';
import { Checkbox, TextAreaField, TextField } from '../../../ui/controls/field.tsx';
import { SelectField } from '../../../ui/controls/select-field.tsx';
import { bindForm, type FormState } from '../../../ui/controls/use-form.ts';
import { useDuration } from '../../../ui/format/quantity.tsx';
import { POLL_INTERVALS_MS, hasInvalidTimeout, variablesProblem, type GitForm } from './git-form.ts';

interface GitFieldsProps {
  readonly form: GitForm;
  readonly onChange: (form: GitForm) => void;
  /** Names of the variables that already have stored values. */
  readonly storedVariables: readonly string[];
}

/** Form fields for the repository, credentials, Compose files, poll interval and builds. */
export function GitFields({ form, onChange, storedVariables }: GitFieldsProps) {
  const t = useTranslations('stackGit');
  const duration = useDuration();
  const state = bindForm(form, (part) => onChange({ ...form, ...part }));
  const { change, field, check } = state;
  const { removedVariables: removed = [] } = form;
  // Include an interval that was set through the CLI.
  const intervals = [...new Set([...POLL_INTERVALS_MS, form.pollIntervalMs])].sort((a, b) => a - b);
  return (
    <>
      <RepositoryFields {...state} />
      <TextAreaField
        label={t('paths')}
        hint={t('pathsHint')}
        rows={2}
        example="deploy/compose.yaml"
        {...field('paths')}
      />
      <TextAreaField
        label={t('variables')}
        hint={
          storedVariables.length === 0
            ? t('variablesHint')
            : t('variablesStored', { names: storedVariables.join(', ') })
        }
        rows={2}
        example="TAG=1.4"
        {...field('variables')}
        error={variablesProblem(form.variables)}
      />
      <div className="flex flex-wrap gap-x-6 gap-y-2 wrap-anywhere empty:hidden">
        {storedVariables.map((name) => (
          <Checkbox
            key={name}
            label={t('removeVariable', { name })}
            checked={removed.includes(name)}
            onChange={(isRemoved) =>
              change({
                removedVariables: isRemoved ? [...removed, name] : removed.filter((other) => other !== name),
              })
            }
          />
        ))}
      </div>
      <SelectField
        label={t('pollInterval')}
        className="max-w-72"
        {...field('pollIntervalMs')}
        values={intervals}
        name={(each) => (each === 0 ? t('manual') : t('everyPeriod', { period: duration(each) }))}
      />
      <Checkbox label={t('prune')} hint={t('pruneHint')} {...check('isPruning')} />
      <BuildFields {...state} />
    </>
  );
}

type RepositoryForm = Pick<GitForm, 'address' | 'ref' | 'secret'>;

/** Form fields for a repository's URL, branch and credentials. */
export function RepositoryFields({ form, field }: Pick<FormState<RepositoryForm>, 'form' | 'field'>) {
  const t = useTranslations('stackGit');
  const secrets = useRows('secrets');
  const names = [...new Set([form.secret, ...secrets.map(({ spec }) => spec.name)])].filter(
    (name) => name !== '',
  );
  return (
    <>
      <TextField
        label={t('address')}
        hint={t('addressHint')}
        mono
        inputMode="url"
        example="https://git.example.com/team/shop.git"
        {...field('address')}
        path="address url"
      />
      <div className="grid gap-4 sm:grid-cols-2">
        <TextField label={t('ref')} hint={t('refHint')} mono example="main" {...field('ref')} />
        <SelectField
          label={t('secret')}
          hint={t('secretHint')}
          {...field('secret')}
          values={['', ...names.toSorted()]}
          name={(name) => (name === '' ? t('noSecret') : name)}
        />
      </div>
    </>
  );
}

function BuildFields({ form, field, check }: FormState<GitForm>) {
  const t = useTranslations('stackGit');
  const nodes = useRows('nodes');
  // The CLI can store a node ID, or the name of a node that has since been removed.
  const nameOf = (ref: string) => nodes.filter(({ id }) => id === ref).map(nodeName)[0] ?? ref;
  const others = nodes.map(nodeName).filter((name) => name !== nameOf(form.buildNode));
  return (
    <>
      <Checkbox label={t('build')} hint={t('buildHint')} {...check('isBuilding')} path="build" />
      {form.isBuilding ? (
        <div className="grid gap-4 pl-6 sm:grid-cols-2">
          <SelectField
            label={t('buildNode')}
            hint={t('buildNodeHint')}
            {...field('buildNode')}
            values={[...new Set(['', form.buildNode, ...others])].toSorted()}
            name={(ref) => (ref === '' ? t('defaultNode') : nameOf(ref))}
          />
          <TextField
            label={t('buildTimeout')}
            hint={t('buildTimeoutHint')}
            error={hasInvalidTimeout(form) ? t('invalidTimeout') : undefined}
            mono
            autoCapitalize="none"
            example="30m"
            {...field('buildTimeout')}
          />
        </div>
      ) : null}
    </>
  );
}
