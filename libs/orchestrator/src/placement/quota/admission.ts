import { SwarmError, formatBytes } from '@skep/kernel';
import {
  imagesOf,
  isClientRun,
  type ProjectQuota,
  type QuotaResource,
  type QuotaUsage,
  type QuotaViolation,
  type Service,
} from '@skep/model';
import { projectOf, type Kind, type ObjectOf, type WriteTx } from '@skep/store';

import { admissionNotes, type BatchAllowance } from './notes.ts';
import { specViolations, type RuleContext } from './spec-rules.ts';
import {
  NO_USAGE,
  QUOTA_RESOURCES,
  UsageMeter,
  excessUsage,
  limitsUsage,
  quotaStateOf,
  reservedSpecOf,
  sumUsage,
  type ProjectState,
  type Workload,
} from './usage.ts';

const FIELDS_MAX = 100;
const MESSAGES_MAX = 10;
const ROLLBACK_REMEDY =
  'a rollback is exempt from the quota only until the release has succeeded; deploy a revision that complies, or ask an administrator to change or raise the quota';

export const RESOURCE_TITLES: Readonly<Record<QuotaResource, string>> = {
  tasks: 'tasks',
  nanoCpus: 'CPU',
  memoryBytes: 'memory',
  publishedPorts: 'published ports',
};

const RESOURCE_PATHS: Readonly<Record<QuotaResource, string>> = {
  tasks: 'mode.replicas',
  nanoCpus: 'task.resources.limits.nanoCpus',
  memoryBytes: 'task.resources.limits.memoryBytes',
  publishedPorts: 'endpoint.ports',
};

export function formatAmount(resource: QuotaResource, amount: number): string {
  if (resource === 'memoryBytes') {
    return formatBytes(amount);
  }
  return String(resource === 'nanoCpus' ? Math.round(amount / 1e6) / 1000 : amount);
}

/** What a transaction changes in a project that has a quota. */
interface ProjectChange {
  readonly project: string;
  readonly quota: ProjectQuota;
  readonly before: ProjectState;
  readonly after: ProjectState;
  /** The new specs, each with the service that it replaces. */
  readonly specs: readonly { readonly after: Workload; readonly before: Service | undefined }[];
}

function changedOf<K extends Kind>(
  tx: WriteTx,
  kind: K,
): Record<'before' | 'after', ObjectOf[K] | undefined>[] {
  return [...tx.changes()]
    .filter((change) => change.kind === kind)
    .map(({ base, next }) => ({
      before: base as ObjectOf[K] | undefined,
      after: next as ObjectOf[K] | undefined,
    }));
}

const isLive = (service: Service | undefined): service is Service =>
  service !== undefined && service.pendingDelete !== true;

/** Returns nothing for a transaction that only removes, stops or reports, so that such a change is never rejected. */
function projectChanges(tx: WriteTx): ProjectChange[] {
  const services = changedOf(tx, 'service');
  const raised = services.flatMap(({ before, after }) =>
    isLive(after) &&
    (after.spec !== before?.spec || (after.stopped === undefined && before.stopped !== undefined))
      ? { before, after }
      : [],
  );
  const added = <T>({ before, after }: { before: T | undefined; after: T | undefined }): T[] =>
    before === undefined && after !== undefined ? [after] : [];
  const restores = changedOf(tx, 'stackRestore').flatMap(added);
  const runs = changedOf(tx, 'task').flatMap(added).filter(isClientRun);
  const restored = restores
    .flatMap(({ definition }) => definition?.services ?? [])
    .map(({ spec }) => ({ before: tx.byName('service', spec.name), after: { id: '', spec } }));
  const specs = [...raised, ...restored];
  const stacks = changedOf(tx, 'stack');
  // A deploy reserves the usage of the last good revision, even if it only removes services.
  const deployed = stacks.flatMap(({ before, after }) =>
    after?.releases.good[0] !== undefined && after.revision !== before?.revision ? after.name : [],
  );
  const names = [
    ...specs.map(({ after }) => after.spec.name),
    ...runs.map(({ serviceName }) => serviceName),
    ...deployed,
  ];
  return [...new Set(names.map((name) => projectOf(tx, name)))].flatMap((project) => {
    const quota = tx.get('project', project)?.quota;
    if (quota === undefined) {
      return [];
    }
    const state = quotaStateOf(tx, project);
    const isOwn = ({ spec }: Workload): boolean => projectOf(tx, spec.name) === project;
    const changed = new Map(services.flatMap(({ before, after }) => (after ? [[after.id, before]] : [])));
    const { starting } = admissionNotes(tx);
    const before: ProjectState = {
      services: [
        ...state.services.filter(({ id }) => !changed.has(id)),
        ...services
          .map((each) => each.before)
          .filter(isLive)
          .filter(isOwn),
      ],
      stacks: state.stacks.flatMap((stack) => {
        const change = stacks.find(({ after }) => after?.id === stack.id);
        return change === undefined ? stack : (change.before ?? []);
      }),
      restores: state.restores.filter(({ id }) => !restores.some((each) => each.id === id)),
      oneOffs: state.oneOffs.filter(({ id }) => !runs.some((each) => each.id === id)),
    };
    const desired = state.services.map((service) => ({
      ...service,
      stopped: starting?.has(service.id) === true ? undefined : service.stopped,
    }));
    const after = { ...state, services: desired };
    return { project, quota, before, after, specs: specs.filter((each) => isOwn(each.after)) };
  });
}

function usageViolations(tx: WriteTx, { project, quota, before, after }: ProjectChange): QuotaViolation[] {
  const meter = new UsageMeter(tx, quota);
  const { baseline = NO_USAGE, shrinking = new Map<string, never>() } = admissionNotes(tx).allowance ?? {};
  const current = shrinking.size === 0 ? undefined : meter.byService(after.services);
  const credit = [...shrinking].map(([name, final]) => excessUsage(current?.get(name) ?? NO_USAGE, final));
  const [used, needed] = [meter.total(before), excessUsage(meter.total(after), sumUsage(credit))];
  const unreserved = (): QuotaUsage =>
    meter.total({
      ...after,
      stacks: [],
      services: after.services.map(({ id, spec, stopped }) => ({ id, spec, stopped })),
    });
  return QUOTA_RESOURCES.filter(
    (rule) => needed[rule] > Math.max(quota[rule] ?? Infinity, used[rule], baseline[rule]),
  ).map((rule) => {
    const [need, use, limit] = [needed, used, quota].map((each) => formatAmount(rule, each[rule] ?? 0));
    const reserved = needed[rule] - unreserved()[rule];
    const note =
      reserved > 0
        ? ` (${formatAmount(rule, reserved)} reserved for the rollback of unfinished releases)`
        : '';
    return {
      rule,
      path: RESOURCE_PATHS[rule],
      message: `the change exceeds the quota of project ${project} (${RESOURCE_TITLES[rule]}): it raises the usage from ${use ?? ''} to ${need ?? ''}${note}, and the limit is ${limit ?? ''}; reduce the usage, or ask an administrator to raise the quota`,
    };
  });
}

/** Returns the violations that a new spec adds. More tasks without a limit count as a larger violation. */
function addedViolations(tx: WriteTx, { project, quota, specs }: ProjectChange): QuotaViolation[] {
  const { images } = admissionNotes(tx);
  const context: RuleContext = {
    project,
    quota,
    nodes: quota.nodeConstraints === undefined ? [] : tx.list('node'),
    imageFacts: (image) => images.get(image),
  };
  const meter = new UsageMeter(tx, quota);
  return specs.flatMap(({ before, after }) => {
    const violations = after.spec === before?.spec ? [] : specViolations(after.spec, context);
    if (before === undefined || violations.length === 0) {
      return violations;
    }
    // What runs, or is reserved for a rollback, was admitted. An earlier revision is new again.
    const admitted = [before.spec, reservedSpecOf(before) ?? []].flat().map((spec) => ({
      images: imagesOf(spec.task.container),
      known: new Set(specViolations(spec, context).map(({ rule, value }) => `${rule} ${value}`)),
      hasGrown: meter.taskCount({ ...before, spec: after.spec }) > meter.taskCount({ ...before, spec }),
    }));
    return violations.filter(({ rule, value }) =>
      admitted.every(({ images: knownImages, known, hasGrown }) =>
        rule === 'registries' || rule === 'signingKeys'
          ? !knownImages.includes(value)
          : !known.has(`${rule} ${value}`) || (hasGrown && (rule === 'nanoCpus' || rule === 'memoryBytes')),
      ),
    );
  });
}

const changesToAdmit = (tx: WriteTx): ProjectChange[] =>
  tx.count('project') === 0 || admissionNotes(tx).isExempt === true ? [] : projectChanges(tx);

/** A service that has not been deployed with the safe defaults keeps its images. */
function imageAccessViolations(tx: WriteTx): QuotaViolation[] {
  const { deniedImages, isExempt } = admissionNotes(tx);
  return [...(isExempt === true ? [] : deniedImages)].flatMap(([name, violations]) => {
    const service = tx.byName('service', name);
    return service === undefined || service.hasSafeDefaults === true ? violations : [];
  });
}

const violationsOf = (tx: WriteTx, changes: readonly ProjectChange[]): QuotaViolation[] => [
  ...imageAccessViolations(tx),
  ...changes.flatMap((change) => [...addedViolations(tx, change), ...usageViolations(tx, change)]),
];

/** Returns the violations that the changes of a transaction add or increase. */
export const reviewAdmission = (tx: WriteTx): QuotaViolation[] => violationsOf(tx, changesToAdmit(tx));

export const QUOTA_REASON = 'quota.exceeded';

/**
 * Makes the transaction conflict with any concurrent one that uses the same quota, so that the later one is planned and
 * checked again.
 */
function fenceQuota(tx: WriteTx, project: string): void {
  // The update requires the version that was read, so a concurrent change of the quota conflicts too.
  tx.update(
    'project',
    tx.patch('project', project, { admissions: (tx.get('project', project)?.admissions ?? 0) + 1 }),
  );
}

/**
 * Checks the changes of a transaction against the quotas. Call it last.
 * @throws SwarmError `failed_precondition` with a field for each violation.
 */
export function admit(tx: WriteTx): void {
  const changes = changesToAdmit(tx);
  const violations = violationsOf(tx, changes);
  if (violations.length > 0) {
    const messages = violations.slice(0, MESSAGES_MAX).map(({ message }) => message);
    const more = violations.length - messages.length;
    const remedy = admissionNotes(tx).isRollback === true ? `\n${ROLLBACK_REMEDY}` : '';
    throw new SwarmError(
      'failed_precondition',
      messages.join('\n') + (more > 0 ? `\n(and ${String(more)} more)` : '') + remedy,
      {
        fields: violations
          .slice(0, FIELDS_MAX)
          .map(({ path, message }) => ({ path, code: QUOTA_REASON, message })),
        details: { reason: QUOTA_REASON },
      },
    );
  }
  changes.filter(({ quota }) => limitsUsage(quota)).forEach(({ project }) => fenceQuota(tx, project));
}

/**
 * Admits the dry run of a complete deploy, and returns the allowance for its batches. They create services before they
 * remove others, so they may exceed the quota by what later batches release.
 * @throws as {@link admit} does.
 */
export function admitBatches(tx: WriteTx): BatchAllowance | undefined {
  admit(tx);
  const [change] = changesToAdmit(tx);
  if (change === undefined) {
    return undefined;
  }
  const meter = new UsageMeter(tx, change.quota);
  const [before, after] = [meter.byService(change.before.services), meter.byService(change.after.services)];
  const shrinking = [...before].flatMap(([name, usage]) => {
    const final = after.get(name) ?? NO_USAGE;
    return QUOTA_RESOURCES.some((each) => final[each] < usage[each]) ? [[name, final] as const] : [];
  });
  return { baseline: meter.total(change.before), shrinking: new Map(shrinking) };
}
