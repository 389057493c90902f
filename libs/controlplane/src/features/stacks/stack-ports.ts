import type { StackSpecs } from '@skep/compose';
import type { FieldProblem, Plan, StackSourceView } from '@skep/contract';
import type { Actor, Service, ServiceSpec } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import type { Change } from '../../cluster/audit/audit-detail.ts';
import type { ChangesState, UpdateResult } from '../../consensus/state/state-access.ts';
import type { VaultPort } from '../vault/vault-reader.ts';
import type { ComposeReader } from './compose-reader.ts';
import type { ImageProblems } from './image-warnings.ts';
import type { ServiceUpdate, VolumeProblems } from './volume-problems.ts';

/** The user on whose behalf a change is made. The API extends it with what it needs for authorization. */
export interface Requester {
  readonly actor: Actor;
  readonly requestId: string;
  /** `project` is absent for the default project. */
  readonly principal?: { readonly project?: string | undefined };
}

export interface StackAuthorizer<C> {
  /** @throws SwarmError unless the caller has the permission `stack.write` in this state. */
  assertMayDeploy(tx: WriteTx, caller: C): void;
  /** @throws SwarmError if a service has gained host access since `before` that the caller may not grant. */
  assertHostPermissions(tx: WriteTx, caller: C, before: readonly Service[]): void;
  /** Reports the host access that the services in `tx` have gained since `before`. */
  reviewHostAccess(
    tx: WriteTx,
    caller: C,
    before: readonly Service[],
    positions?: StackSpecs['hostAccessPositions'],
  ): Pick<Plan, 'warnings' | 'blockers'>;
  /** Returns a function that discards the sensitive values of a spec, if the caller may not read them. */
  maskFor(tx: ReadTx, caller: C): SpecMask | undefined;
}

export type SpecMask = (spec: ServiceSpec, current: ServiceSpec | undefined) => ServiceSpec;

/** Pins images that only nodes have to their digests, and checks volumes. */
interface ImageResolver<C> {
  /** Gives the images that a project has built or uploaded their qualified names. */
  qualify(specs: readonly ServiceSpec[]): Promise<readonly ServiceSpec[]>;
  settle(specs: readonly ServiceSpec[], caller: C): Promise<void>;
  /** Replaces `settle` in a plan. It also checks that new images exist, except those that are `built`. */
  review(
    specs: readonly ServiceSpec[],
    caller: C,
    built?: readonly string[],
    resolveImage?: 'changed' | 'never',
  ): Promise<ImageProblems>;
  pinned(tx: WriteTx, spec: ServiceSpec, before?: ServiceSpec): ServiceSpec;
  ofStack(tx: WriteTx, specs: readonly ServiceSpec[]): ReadonlyMap<string, string>;
  outdatedBuild(tx: ReadTx, spec: ServiceSpec): FieldProblem[];
  readonly volumes: {
    prepare(specs: readonly ServiceSpec[]): Promise<void>;
    problems(tx: ReadTx, updates: readonly ServiceUpdate[]): VolumeProblems;
  };
}

export interface StackPorts<C> extends ChangesState {
  readonly newId: () => string;
  appliedRev(): number;
  /** Resumes one caller per iteration of the event loop, so that concurrent plans do not block heartbeats. */
  yieldToEventLoop(): Promise<void>;
  readonly compose: Pick<ComposeReader, 'read' | 'variables' | 'clean' | 'edit' | 'export'>;
  readonly history: { stackSource(stackId: string, revision: number): Promise<StackSourceView> };
  readonly vault: Pick<VaultPort, 'read'>;
  readonly authorizer: StackAuthorizer<C>;
  readonly images: ImageResolver<C>;
  /** Commits an authorized and audited change in one Raft entry. */
  readonly writer: {
    write<T>(caller: C, change: Change<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>>;
  };
}
