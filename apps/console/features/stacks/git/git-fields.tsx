'use client';

import { useTranslations } from 'use-intl';

import { useRows } from '../../../live/live.tsx';
import { nodeName } from '../../../live/rows.ts';
import { Checkbox, TextAreaField, TextField } from '../../../ui/controls/field.tsx';
import { SelectField } from '../../../ui/controls/select-field.tsx';
import { useDuration } from '../../../ui/format/quantity.tsx';
import { POLL_INTERVALS_MS, hasInvalidTimeout, type GitForm } from './git-form.ts';

interface GitFieldsProps {
  readonly form: GitForm;
  readonly onChange: (form: GitForm) => void;
  /** Error messages by request field. */
  readonly errors: Readonly<Record<string, string>>;
  /** Names of the variables that already have stored values. */
  readonly storedVariables: readonly string[];
}

/** Form fields for the repository, credentials, Compose files, poll interval and builds. */
export function GitFields({ form, onChange, errors, storedVariables }: GitFieldsProps) {
  const t = useTranslations('stackGit');
  const duration = useDuration();
  const change = (part: Partial<GitForm>) => {
    onChange({ ...form, ...part });
  };
  const { removedVariables: removed = [] } = form;
  // Include an interval that was set through the CLI.
  const intervals = [...new Set([...POLL_INTERVALS_MS, form.pollIntervalMs])].sort((a, b) => a - b);
  return (
    <>
      <RepositoryFields form={form} errors={errors} change={change} />
      <TextAreaField
        label={t('paths')}
        hint={t('pathsHint')}
        error={errors['paths']}
        rows={2}
        example="deploy/compose.yaml"
        value={form.paths}
        onChange={(text) => change({ paths: text })}
      />
      <TextAreaField
        label={t('variables')}
        hint={
          storedVariables.length === 0
            ? t('variablesHint')
            : t('variablesStored', { names: storedVariables.join(', ') })
        }
        error={errors['variables']}
        rows={2}
        example="TAG=1.4"
        value={form.variables}
        onChange={(text) => change({ variables: text })}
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
        value={form.pollIntervalMs}
        values={intervals}
        name={(each) => (each === 0 ? t('manual') : t('everyPeriod', { period: duration(each) }))}
        onChange={(pollIntervalMs) => change({ pollIntervalMs })}
      />
      <Checkbox
        label={t('prune')}
        hint={t('pruneHint')}
        checked={form.isPruning}
        onChange={(isPruning) => change({ isPruning })}
      />
      <BuildFields form={form} error={errors['build']} change={change} />
    </>
  );
}

type RepositoryForm = Pick<GitForm, 'address' | 'ref' | 'secret'>;

interface RepositoryFieldsProps extends Pick<GitFieldsProps, 'errors'> {
  readonly form: RepositoryForm;
  readonly change: (part: Partial<RepositoryForm>) => void;
}

/** Form fields for a repository's URL, branch and credentials. */
export function RepositoryFields({ form, errors, change }: RepositoryFieldsProps) {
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
        error={errors['address']}
        mono
        inputMode="url"
        example="https://git.example.com/team/shop.git"
        value={form.address}
        onChange={(text) => change({ address: text })}
      />
      <div className="grid gap-4 sm:grid-cols-2">
        <TextField
          label={t('ref')}
          hint={t('refHint')}
          error={errors['ref']}
          mono
          example="main"
          value={form.ref}
          onChange={(text) => change({ ref: text })}
        />
        <SelectField
          label={t('secret')}
          hint={t('secretHint')}
          error={errors['secret']}
          value={form.secret}
          values={['', ...names.toSorted()]}
          name={(name) => (name === '' ? t('noSecret') : name)}
          onChange={(secret) => change({ secret })}
        />
      </div>
    </>
  );
}

interface BuildFieldsProps {
  readonly form: GitForm;
  readonly error: string | undefined;
  readonly change: (part: Partial<GitForm>) => void;
}

function BuildFields({ form, error, change }: BuildFieldsProps) {
  const t = useTranslations('stackGit');
  const nodes = useRows('nodes');
  // The CLI can store a node ID, or the name of a node that has since been removed.
  const nameOf = (ref: string) => nodes.filter(({ id }) => id === ref).map(nodeName)[0] ?? ref;
  const others = nodes.map(nodeName).filter((name) => name !== nameOf(form.buildNode));
  return (
    <>
      <Checkbox
        label={t('build')}
        hint={t('buildHint')}
        error={error}
        checked={form.isBuilding}
        onChange={(isBuilding) => change({ isBuilding })}
      />
      {form.isBuilding ? (
        <div className="grid gap-4 pl-6 sm:grid-cols-2">
          <SelectField
            label={t('buildNode')}
            hint={t('buildNodeHint')}
            value={form.buildNode}
            values={[...new Set(['', form.buildNode, ...others])].toSorted()}
            name={(ref) => (ref === '' ? t('defaultNode') : nameOf(ref))}
            onChange={(buildNode) => change({ buildNode })}
          />
          <TextField
            label={t('buildTimeout')}
            hint={t('buildTimeoutHint')}
            error={hasInvalidTimeout(form) ? t('invalidTimeout') : undefined}
            mono
            autoCapitalize="none"
            example="30m"
            value={form.buildTimeout}
            onChange={(buildTimeout) => change({ buildTimeout })}
          />
        </div>
      ) : null}
    </>
  );
}
