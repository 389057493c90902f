import type { Operation } from '@skep/contract';
import { isRecord, isSwarmError } from '@skep/kernel';
import { DEFAULT_PROJECT, STACK_LABEL, qualifiedName, type ServiceSpec } from '@skep/model';
import { notFound, resolveById } from '@skep/orchestrator/core/commands/resolve';
import { resolveCertificate } from '@skep/orchestrator/features/certificates/certificate';
import {
  nameInProject,
  qualifyLabels,
  qualifyServiceSpec,
} from '@skep/orchestrator/features/references/project-names';
import { canSee, canSeeStack, completeState, isFiltered, projectOf, type ReadTx } from '@skep/store';

import type { ObjectRef } from '../access/request-scope.ts';
import type { RequestInput } from './request-context.ts';
import { CREATED_KINDS, REF_KINDS } from './request-refs.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The view of the request, and the project in which its short names are resolved. */
interface Names {
  readonly tx: ReadTx;
  readonly project: string;
}

const STACK_ID_PREFIX_MIN = 12;

function idOf(tx: ReadTx, { kind, ref }: ObjectRef): string | undefined {
  try {
    return resolveById(tx, kind, ref).id;
  } catch (error: unknown) {
    if (isSwarmError(error, 'not_found')) {
      return undefined;
    }
    throw error;
  }
}

const hasName = (tx: ReadTx, { kind, ref }: ObjectRef): boolean =>
  kind !== 'task' && kind !== 'volume' && kind !== 'deployment' && tx.byName(kind, ref) !== undefined;

const canSeeName = (tx: ReadTx, { kind, ref }: ObjectRef): boolean =>
  kind === 'stack' ? canSeeStack(tx, ref) : canSee(tx, ref);

/** Returns the qualified name or the ID for a reference. A write resolves it again in the complete state. */
function resolveRef({ tx, project }: Names, { kind, ref }: ObjectRef): string {
  const isOfOtherProject = projectOf(tx, ref) !== DEFAULT_PROJECT && canSeeName(tx, { kind, ref });
  const name = isOfOtherProject ? ref : qualifiedName(project, ref);
  if (hasName(tx, { kind, ref: name })) {
    return name;
  }
  // A shared object has the name that its owner gave it.
  if (hasName(tx, { kind, ref })) {
    return ref;
  }
  // The name of a new stack can look like a short ID.
  const id =
    kind === 'volume' || (kind === 'stack' && ref.length < STACK_ID_PREFIX_MIN)
      ? undefined
      : idOf(tx, { kind, ref });
  if (id !== undefined) {
    return kind === 'stack' ? (tx.get(kind, id)?.name ?? id) : id;
  }
  return kind === 'task' || kind === 'deployment' ? ref : name;
}

/** Like {@link resolveRef}. @throws SwarmError if the complete state would resolve it to an object that the view hides. */
export function resolveTarget(names: Names, target: ObjectRef): string {
  const { tx, project } = names;
  if (!isFiltered(tx)) {
    return target.ref;
  }
  const ref = resolveRef(names, target);
  const { kind } = target;
  if (hasName(tx, { kind, ref }) || tx.get(kind, ref) !== undefined) {
    return ref;
  }
  const complete = completeState(tx);
  const isNew = kind === 'stack' || kind === 'volume';
  if (isNew) {
    nameInProject(complete, project, target.ref);
  }
  const isHidden =
    hasName(complete, { kind, ref }) || (!isNew && complete.byIdPrefix(kind, ref, 1).length > 0);
  if (isHidden || (isNew && !canSeeName(tx, { kind, ref }))) {
    throw notFound(kind, ref);
  }
  return ref;
}

function mapRefs(fields: unknown, resolve: (ref: ObjectRef) => string): Record<string, unknown> {
  const mapped: Record<string, unknown> = { ...(fields as Fields) };
  for (const kind of REF_KINDS.filter((each) => mapped[each] !== undefined)) {
    const value = mapped[kind] as string | string[];
    mapped[kind] = Array.isArray(value)
      ? value.map((ref) => resolve({ kind, ref }))
      : resolve({ kind, ref: value });
  }
  return mapped;
}

const STACK_FILTER = `${STACK_LABEL}=`;

/** A name filter also matches the short names of the project. */
function qualifyFilters({ name, label, ...query }: Fields, project: string): Fields {
  const qualify = (filter: string): string =>
    filter.startsWith('=') ? `=${qualifiedName(project, filter.slice(1))}` : qualifiedName(project, filter);
  const qualifyLabel = (filter: string): string =>
    filter.startsWith(STACK_FILTER)
      ? STACK_FILTER + qualifiedName(project, filter.slice(STACK_FILTER.length))
      : filter;
  return {
    ...query,
    ...(name === undefined
      ? {}
      : { name: Array.isArray(name) ? [...(name as string[]), ...name.map(qualify)] : name }),
    ...(label === undefined ? {} : { label: Array.isArray(label) ? label.map(qualifyLabel) : label }),
  };
}

function qualifyBody(names: Names, operation: Operation, body: Fields): Fields {
  const { project } = names;
  const tx = completeState(names.tx);
  const service = (ref: unknown): string => resolveTarget(names, { kind: 'service', ref: String(ref) });
  const spec = (value: unknown): ServiceSpec => qualifyServiceSpec(tx, project, value as ServiceSpec);
  if (operation === 'createService' || operation === 'putService') {
    return spec(body);
  }
  if (CREATED_KINDS[operation] !== undefined) {
    const isIngress = body['ingress'] === true;
    return qualifyLabels(project, {
      ...body,
      name: nameInProject(tx, project, String(body['name']), { isIngress }),
    });
  }
  switch (operation) {
    case 'patchSecret':
    case 'patchConfig':
      return qualifyLabels(project, body);
    case 'rotateSecret':
    case 'rotateConfig':
      return Array.isArray(body['services']) ? { ...body, services: body['services'].map(service) } : body;
    case 'compareSecret':
      return mapRefs(body, (target) => resolveTarget(names, target));
    case 'restoreStack':
      // A copy has the secrets of the original, so it stays in its project.
      return typeof body['as'] === 'string' ? { ...body, as: nameInProject(tx, project, body['as']) } : body;
    case 'createPlan':
      return body['kind'] === 'stack'
        ? { ...body, name: resolveTarget(names, { kind: 'stack', ref: String(body['name']) }) }
        : {
            ...body,
            ...(body['service'] === undefined ? {} : { service: service(body['service']) }),
            ...(body['spec'] === undefined ? {} : { spec: spec(body['spec']) }),
          };
    default:
      return body;
  }
}

/**
 * Replaces the short names of a validated request with qualified ones, so that handlers never see a short name or a
 * reference to a hidden object.
 * @throws SwarmError `not_found`, or `invalid_argument` for a name that is too long or belongs to another project.
 */
export function qualifyInput(
  names: Names,
  operation: Operation,
  { params, query, body }: RequestInput,
): RequestInput {
  const { certificate } = params as Fields;
  if (typeof certificate === 'string') {
    resolveCertificate(names.tx, certificate);
  }
  return {
    params: mapRefs(params, (target) => resolveTarget(names, target)),
    query: qualifyFilters(
      mapRefs(query, (filter) => resolveRef(names, filter)),
      names.project,
    ),
    body: isRecord(body) ? qualifyBody(names, operation, body) : body,
  };
}

/** Qualifies the references of a selection, such as that of a log stream. */
export function qualifyRefs(names: Names, kind: ObjectRef['kind'], refs: readonly string[]): string[] {
  return refs.map((ref) => resolveRef(names, { kind, ref }));
}
