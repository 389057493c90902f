import type { NetworkRow } from '../network-rows.ts';
import { linesOf } from '../option-text.ts';
import { EMPTY_FORM, type ServiceForm } from '../service-form.ts';
import { PRESET_NAMES, UPDATE_PRESETS } from '../update-presets.ts';
import { variableRowOf, type VariableRow } from '../variable-rows.ts';

/** A draft of an earlier version names its update policy in `update`, lists its networks by name, and has its variables as text. */
type Draft = Omit<ServiceForm, 'networks' | 'env'> & {
  readonly env?: readonly VariableRow[] | string;
  readonly update?: string;
  readonly networks?: readonly (NetworkRow | string)[];
};

function isCurrent(draft: Draft): draft is ServiceForm {
  const hasRows = draft.networks?.every((row) => typeof row !== 'string') ?? false;
  return hasRows && typeof draft.env !== 'string' && Object.keys(EMPTY_FORM).every((field) => field in draft);
}

/** Converts the draft of an earlier version, and adds the fields that it lacks. */
export function completeForm(draft: Draft): ServiceForm {
  if (isCurrent(draft)) {
    return draft;
  }
  const { update, networks = [], env = [], ...fields } = draft;
  const preset = PRESET_NAMES.find((name) => name === update) ?? 'balanced';
  const rows = networks.map((row) => (typeof row === 'string' ? { name: row } : row));
  const unquoted = (line: string) => line.replace(/^export\s+/, '').replace(/^([^=]*=)(["'])(.*)\2$/, '$1$3');
  const variables = typeof env === 'string' ? linesOf(env).map((line) => variableRowOf(unquoted(line))) : env;
  return { ...EMPTY_FORM, ...UPDATE_PRESETS[preset], ...fields, networks: rows, env: variables };
}
