import { Inject, Injectable, type StreamableFile } from '@nestjs/common';
import type { RequestOf, ResponseOf, ServiceView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import {
  changeEvent,
  coded,
  fieldChanges,
  partsOf,
  recordRevision,
  summarize,
  type AuditDetail,
  type ServiceChange,
} from '@skep/controlplane/audit';
import { recordServiceDeployment } from '@skep/controlplane/deployments';
import {
  assertNoBlockers,
  ignoredNetworkWarnings,
  routeWarnings,
  recordVolumeWarnings,
  settingWarnings,
} from '@skep/controlplane/stacks';
import { defined, isDeepEqual, type Clock, mergePatch } from '@skep/kernel';
import {
  isRollbackRollout,
  ServiceSpec,
  rollbackTarget,
  type RegistryCredentials,
  type Service,
} from '@skep/model';
import { imageDigestOf, keptRestrictionWarnings } from '@skep/orchestrator';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import { ignoredReplicasWarnings } from '@skep/orchestrator/features/autoscale/autoscale';
import { setServiceCredentials } from '@skep/orchestrator/features/images/credentials';
import { qualifyServiceSpec } from '@skep/orchestrator/features/references/project-names';
import { pauseRollout, resumeRollout } from '@skep/orchestrator/features/rollouts/rollout';
import {
  createService,
  removeService,
  restartService,
  rollbackService,
  scaleService,
  updateService,
  type UpdateServiceInput,
} from '@skep/orchestrator/features/services/service';
import { assertNoSidecars } from '@skep/orchestrator/features/sidecars/sidecar-checks';
import { type Reader } from '@skep/reasons';
import { completeState, projectOf, type WriteTx } from '@skep/store';

import { specTarget } from '../../audit/targets.ts';
import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { ImagePins } from '../../planning/image-pins.ts';
import { listResponse } from '../../request/list-response.ts';
import { isAny, isInStack, specFacts, toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { validateValue } from '../../request/validate.ts';
import { snapshotNodes, nodesOf } from '../../views/findings.ts';
import { toServiceView } from '../../views/views.ts';
import { ServiceViewCache, subjectOf, viewOf } from './service-views.ts';

/** A service reference, the expected version, and whether a new replica count is a manual scale. */
interface Target {
  readonly ref: string;
  readonly query: { readonly version?: number | undefined; readonly scale?: boolean | undefined };
}

interface Replaced {
  readonly before: Service | undefined;
  readonly after: Service;
  readonly warnings?: readonly string[];
}

interface Command {
  readonly action: string;
  readonly change: ServiceChange;
  readonly trigger?: 'restart' | 'rollback';
  readonly detail?: AuditDetail;
}

const UPDATE: Command = { action: 'service.update', change: 'updated' };
const ROLLBACK: Command = { action: 'service.rollback', change: 'rolled back', trigger: 'rollback' };

type Changed = ResponseOf<'putService'>;

@Injectable()
export class ServicesService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(ImagePins) private readonly pins: ImagePins,
    @Inject(ServiceViewCache) private readonly views: ServiceViewCache,
  ) {}

  list(query: RequestOf<'listServices'>['query'], reader: Reader): Promise<StreamableFile> {
    const { mode, stack } = query;
    const { page, nodeOf } = this.controlPlane.view((tx) => {
      const services = tx
        .list('service')
        .filter(
          ({ spec, pendingDelete }) =>
            pendingDelete !== true &&
            isAny(mode, (type) => spec.mode.type === type) &&
            isInStack(spec, stack),
        );
      const found = toPage(services, query, specFacts);
      const items = found.items.map((service) => subjectOf(tx, service));
      return { page: { ...found, items, rev: tx.logIndex }, nodeOf: snapshotNodes(tx) };
    });
    const context = { nodeOf, nowMs: this.clock.nowMs(), reader };
    return listResponse(page, (subject) => this.views.serialize(subject, context));
  }

  /** Returns a service with the explanation of its problem, if any. */
  read(ref: string, reader: Reader): ServiceView {
    const nowMs = this.clock.nowMs();
    return this.controlPlane.view((tx) =>
      viewOf(subjectOf(tx, resolveService(tx, ref)), { nodeOf: nodesOf(tx), nowMs, reader }),
    );
  }

  get(ref: string): ServiceView {
    return this.controlPlane.view((tx) => toServiceView(tx, resolveService(tx, ref)));
  }

  async create(spec: ServiceSpec, caller: Caller, registryLogin?: RegistryCredentials): Promise<Changed> {
    await this.pins.settle([spec], caller, registryLogin);
    return this.#change({ action: 'service.create', change: 'created' }, caller, (tx) => {
      const after = createService(tx, this.pins.pinned(tx, spec), this.ids);
      this.#setCredentials(tx, after, registryLogin);
      return { before: undefined, after };
    });
  }

  /** Replaces the spec with the result of `toSpec` for the current one. */
  async replace(
    change: Target & {
      readonly toSpec: (spec: ServiceSpec) => ServiceSpec;
      readonly detail?: AuditDetail;
      readonly origin?: UpdateServiceInput['origin'];
      /** If absent, the service keeps its credentials. */
      readonly registryLogin?: RegistryCredentials;
    },
    caller: Caller,
  ): Promise<Changed> {
    const isRollback = change.origin === 'rollback';
    const detail = change.registryLogin === undefined ? change.detail : coded('login');
    await this.pins.settle(
      [this.controlPlane.view((tx) => change.toSpec(resolveService(tx, change.ref).spec))],
      caller,
      change.registryLogin,
    );
    const command = defined<Command>({ ...(isRollback ? ROLLBACK : UPDATE), detail });
    return this.#change(command, caller, (tx) => {
      const before = resolveService(tx, change.ref);
      const written = change.toSpec(before.spec);
      const hasDigest = isRollback && imageDigestOf(before, written) !== undefined;
      const spec = hasDigest ? written : this.pins.pinned(tx, written, before.spec);
      this.pins.provenance.attest(tx, spec);
      const after = updateService(tx, {
        service: before.id,
        spec,
        version: change.query.version,
        origin: change.origin,
        isScale: change.query.scale,
      });
      this.#setCredentials(tx, after, change.registryLogin);
      const warnings = isRollback ? [] : ignoredReplicasWarnings(spec, before.spec, after.spec);
      return { before, after, warnings: [...warnings, ...keptRestrictionWarnings(spec, after.spec)] };
    });
  }

  #setCredentials(tx: WriteTx, service: Service, credentials: RegistryCredentials | undefined): void {
    if (credentials !== undefined) {
      setServiceCredentials(tx, service, credentials, this.ids);
    }
  }

  patch(change: Target & { readonly patch: unknown }, caller: Caller): Promise<Changed> {
    const toSpec = (spec: ServiceSpec): ServiceSpec => {
      const patched = validateValue(ServiceSpec, mergePatch(spec, change.patch));
      return this.controlPlane.view((tx) =>
        qualifyServiceSpec(completeState(tx), projectOf(tx, spec.name), patched),
      );
    };
    return this.replace({ ref: change.ref, query: change.query, toSpec, origin: 'edit' }, caller);
  }

  async scale(change: Target & { readonly replicas: number }, caller: Caller): Promise<Changed> {
    const { spec } = this.controlPlane.view((tx) => resolveService(tx, change.ref));
    if (spec.mode.type === 'replicated' && change.replicas < spec.mode.replicas) {
      await this.pins.volumes.prepare([spec]);
    }
    return this.#change({ action: 'service.scale', change: 'updated' }, caller, (tx) => {
      const before = resolveService(tx, change.ref);
      const input = { service: before.id, replicas: change.replicas, version: change.query.version };
      return { before, after: scaleService(tx, input) };
    });
  }

  async rollback(target: Target & { readonly to: 'good' | 'previous' }, caller: Caller): Promise<Changed> {
    const earlier = this.controlPlane.view((tx) => rollbackTarget(resolveService(tx, target.ref), target.to));
    await this.pins.provenance.prepare(earlier === undefined ? [] : [earlier.spec]);
    return this.#change(ROLLBACK, caller, (tx) => {
      const before = resolveService(tx, target.ref);
      const input = { service: before.id, to: target.to, version: target.query.version };
      const after = rollbackService(tx, input);
      this.pins.provenance.attest(tx, after.spec);
      const restored = rollbackTarget(before, target.to)?.spec ?? after.spec;
      return { before, after, warnings: keptRestrictionWarnings(restored, after.spec) };
    });
  }

  async restart(target: Target, caller: Caller): Promise<Changed> {
    const { spec } = this.controlPlane.view((tx) => resolveService(tx, target.ref));
    await this.pins.volumes.prepare([spec]);
    return this.#change(
      { action: 'service.restart', change: 'updated', trigger: 'restart' },
      caller,
      (tx) => {
        const before = resolveService(tx, target.ref);
        return { before, after: restartService(tx, { service: before.id, version: target.query.version }) };
      },
    );
  }

  /** Pauses or resumes a rollout. The spec does not change, so no revision is recorded. */
  async moveRollout(verb: 'pause' | 'resume', target: Target, caller: Caller): Promise<Changed> {
    const move = verb === 'pause' ? pauseRollout : resumeRollout;
    const { value, rev } = await this.writer.write<Service>(
      caller,
      {
        action: `service.${verb}`,
        target: specTarget('service'),
        events: (service) => [
          {
            action: `rollout.${verb}d`,
            severity: 'info',
            target: specTarget('service')(service),
            message: service.updateStatus?.message ?? '',
            attributes: {
              by: caller.actor.name,
              ...(isRollbackRollout(service) ? { rollback: 'true' } : {}),
            },
          },
        ],
      },
      (tx) => move(tx, { service: target.ref, by: caller.actor.name, version: target.query.version }),
    );
    return { rev, item: this.get(value.id) };
  }

  async remove(ref: string, caller: Caller): Promise<ResponseOf<'removeService'>> {
    const target = specTarget('service');
    const { rev } = await this.writer.write<Service>(
      caller,
      {
        action: 'service.remove',
        target,
        events: ({ id, spec }) => [changeEvent('removed', { id, name: spec.name }, caller)],
      },
      (tx) => {
        // `docker stack rm` removes the services one by one, in the order of their names.
        if (caller.actor.via !== 'docker') {
          assertNoSidecars(tx, ref);
        }
        return removeService(tx, ref);
      },
    );
    return { rev };
  }

  async #change(command: Command, caller: Caller, fn: (tx: WriteTx) => Replaced): Promise<Changed> {
    const target = specTarget('service');
    const { value, rev } = await this.writer.write<
      Replaced & { readonly warnings: string[]; readonly deploymentId: string | undefined }
    >(
      caller,
      {
        action: command.action,
        target: ({ after }) => target(after),
        detail: ({ before, after }) => detailOf(command, before, after),
        events: ({ after: { id, spec } }) => [changeEvent(command.change, { id, name: spec.name }, caller)],
      },
      (tx) => {
        const replaced = fn(tx);
        const problems = this.pins.volumes.problems(tx, [replaced]);
        assertNoBlockers(problems);
        recordVolumeWarnings(tx, replaced.after, problems);
        recordRevision(tx, replaced.after, caller);
        const deploymentId = recordServiceDeployment(tx, replaced, {
          id: this.ids.newId(),
          actor: caller.actor,
          trigger: command.trigger ?? 'manual',
        });
        const builds = isAboutImage(command, replaced)
          ? this.pins.outdatedBuild(tx, replaced.after.spec)
          : [];
        const networks =
          command.action === 'service.scale'
            ? []
            : [
                ...settingWarnings({ services: [replaced.after.spec] }),
                ...routeWarnings(tx, [replaced.after.spec]),
                ...ignoredNetworkWarnings(tx, replaced.after.spec),
              ];
        const messages = [...problems.warnings, ...networks, ...builds].map(({ message }) => message);
        return { ...replaced, deploymentId, warnings: [...(replaced.warnings ?? []), ...messages] };
      },
    );
    return {
      rev,
      item: defined({ ...this.get(value.after.id), deploymentId: value.deploymentId }),
      ...(value.warnings.length === 0 ? {} : { warnings: value.warnings }),
    };
  }
}

/** Whether the user may expect the latest build: not when scaling, and not when rolling back. */
function isAboutImage({ action }: Command, { before, after }: Replaced): boolean {
  const isScaled =
    before !== undefined &&
    !isDeepEqual(before.spec.mode, after.spec.mode) &&
    before.specVersion === after.specVersion;
  return !isScaled && action !== 'service.scale' && action !== 'service.rollback';
}

function detailOf(command: Command, before: Service | undefined, after: Service): AuditDetail {
  return before === undefined
    ? coded('image', after.spec.task.container.image)
    : [...partsOf(command.detail), ...summarize(fieldChanges(before.spec, after.spec))];
}
