import { isLimitError } from '@skep/kernel/budget';
import { expandTemplate, type SecretReference, type TemplateContext } from '@skep/model';
import { secretVariableOf } from '@skep/model/secret-variables';
import { UNCHANGED } from '@skep/model/unchanged';

import type { DocumentPath, Finding } from '../diagnostics/diagnostics.ts';
import { limitedAt } from '../diagnostics/limit-finding.ts';
import { readEnvFile } from '../files/env-files.ts';
import type { ComposeService } from '../shape/compose-file.ts';
import type { EnvironmentValues } from '../shape/environment.ts';
import { toRecord } from '../shape/scalars.ts';
import type { PayloadSpec } from './payload-spec.ts';
import { notSent } from './payloads.ts';
import type { StackContext } from './stack-context.ts';

const SAMPLE: TemplateContext = {
  Service: { ID: 's'.repeat(25), Name: 'stack_service', Labels: {} },
  Node: { ID: 'n'.repeat(25), Hostname: 'host', Platform: { Architecture: 'x86_64', OS: 'linux' } },
  Task: { ID: 't'.repeat(25), Name: 'stack_service.1', Slot: '1' },
};

const ESCAPED = '{{"{{"}}';

/**
 * Nodes expand Swarm's templates in environment variables. This escapes a template that is meant for the program, such as
 * `{{ .GatewayID }}`, so that it arrives unchanged. The error does not quote the value, which may be a password.
 */
function withLiteralBraces(
  name: string,
  value: string,
  sample: TemplateContext,
  onError: (message: string) => void,
): string {
  const isForSwarm = /[{\s($]\.(?:Service|Node|Task)\./.test(value);
  try {
    // A template for Swarm is only compiled: whether it can be expanded depends on the task.
    expandTemplate(isForSwarm ? `{{if false}}${value} {{end}}` : value, sample, name);
    return value;
  } catch (error: unknown) {
    if (isLimitError(error)) {
      throw error;
    }
    if (isForSwarm) {
      onError(
        `${name} is not a valid template; check its fields of .Service, .Node and .Task, or write ${ESCAPED} for literal braces`,
      );
    }
    return value.replaceAll('{{', ESCAPED);
  }
}

type EnvFileReference = NonNullable<ComposeService['env_file']>[number];

interface Environment {
  readonly env: string[] | undefined;
  /** The variables of encrypted env files. */
  readonly secrets: readonly SecretReference[];
}

/** Returns the environment of a service. `environment` and secrets with the target `env:NAME` override `env_file`. */
export function toEnvironment(
  service: ComposeService,
  path: DocumentPath,
  context: StackContext,
): Environment {
  const merged = new Map<string, string | PayloadSpec>();
  const inline = valuesOf(service.environment, [...path, 'environment'], context);
  const fallback = (name: string): string | undefined => {
    const value = inline.get(name) ?? merged.get(name);
    return typeof value === 'string' ? value : undefined;
  };
  for (const [index, file] of (service.env_file ?? []).entries()) {
    const at = [...path, 'env_file', index];
    for (const [name, value] of readEncrypted(file, at, context) ??
      readFile({ ...file, fallback }, at, context)) {
      merged.set(name, value);
    }
  }
  for (const name of service.environment?.keys() ?? []) {
    const value = inline.get(name);
    if (value === undefined) {
      merged.delete(name);
    } else {
      merged.set(name, value);
    }
  }
  // The templates of a service share a budget, as they do on a node.
  const sample = { ...SAMPLE };
  const lines = [...merged].flatMap(([name, value]) => {
    const place = service.environment?.get(name)?.place;
    const at =
      place === undefined ? { path: [...path, 'env_file'] } : { path: [...path, 'environment'], place };
    const onError = (message: string): void => context.report({ severity: 'error', ...at, message });
    return typeof value === 'string'
      ? `${name}=${limitedAt(at, () => withLiteralBraces(name, value, sample, onError))}`
      : [];
  });
  const explicit = new Set(
    service.secrets?.map((item) =>
      typeof item === 'string' ? undefined : secretVariableOf(item.target ?? ''),
    ),
  );
  const secrets = [...merged].flatMap(([name, value]) =>
    typeof value === 'string' || explicit.has(name) ? [] : context.encrypted.use(name, value),
  );
  return { env: lines.length === 0 ? undefined : lines, secrets };
}

/** Returns undefined unless SOPS has encrypted the env file. */
function readEncrypted(
  { path: name = '', format }: EnvFileReference,
  path: DocumentPath,
  { files, encrypted, report, budget }: StackContext,
): Iterable<[string, PayloadSpec]> | undefined {
  const bytes = files.read(name);
  const file = limitedAt({ path }, () => {
    const parsed = bytes && encrypted.parse(name, bytes);
    budget.spend(parsed === undefined ? 0 : (bytes?.length ?? 0));
    return parsed;
  });
  const variables = typeof file === 'object' ? encrypted.variablesOf(file, format === 'raw') : file;
  if (typeof variables === 'string') {
    report({ severity: 'error', path, message: variables });
    return [];
  }
  return variables;
}

/** Resolves an `environment` section. A name without a value takes it from the deploy environment. */
export function valuesOf(
  entries: EnvironmentValues | undefined,
  path: DocumentPath,
  context: StackContext,
): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const [name, { text, place }] of entries ?? []) {
    const value = text ?? context.variable(name);
    const at = { path, place };
    limitedAt(at, () => context.budget.spend(text === null ? (value?.length ?? 0) : 0));
    if (name === '') {
      context.report({ severity: 'error', ...at, message: 'the variable name is missing; write NAME=value' });
    } else if (text === null && value === UNCHANGED) {
      const message = `variable ${name} holds a secret, so its value was not stored; set it again`;
      context.report({ severity: 'error', ...at, message });
    } else if (value === undefined) {
      context.report({ severity: 'warning', ...at, ...unset(name) });
    } else {
      found.set(name, value);
    }
  }
  return found;
}

function unset(name: string): Pick<Finding, 'message' | 'group'> {
  return /^\w+$/.test(name)
    ? {
        message: `variable ${name} is not set in the deploy environment and is not passed to the container`,
        group: {
          summary: 'these variables have no value and are not passed to the containers',
          subject: name,
        },
      }
    : { message: 'this entry is ignored; write NAME=value or a variable name' };
}

function readFile(
  {
    path: name = '',
    required,
    format,
    fallback = () => undefined,
  }: EnvFileReference & { readonly fallback?: (name: string) => string | undefined },
  path: DocumentPath,
  context: StackContext,
): Iterable<[string, string]> {
  const bytes = context.files.read(name);
  const reject = (message: string): [] => {
    context.report({ severity: 'error', path, message });
    return [];
  };
  if (bytes === undefined) {
    return required === false ? [] : reject(notSent(name, 'or set the values under environment'));
  }
  const { values, variables } = readEnvFile(name, bytes, {
    at: { path },
    severity: 'error',
    report: context.report,
    budget: context.budget,
    fallback,
    isRaw: format === 'raw',
    valueOf: (variable) => context.variables[variable],
  });
  variables.forEach((variable) => context.variable(variable));
  return values;
}

/** Returns the labels of a container. `labels` overrides `label_file`. */
export function toLabels(
  service: ComposeService,
  path: DocumentPath,
  context: StackContext,
): Record<string, string> {
  const files = (service.label_file ?? []).flatMap((file, index) => [
    ...readFile({ path: file }, [...path, 'label_file', index], context),
  ]);
  return { ...Object.fromEntries(files), ...toRecord(service.labels) };
}
