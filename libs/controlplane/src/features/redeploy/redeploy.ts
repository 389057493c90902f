import { SwarmError } from '@skep/kernel';
import { pinnedDigestOf, taggedNameOf, type Actor, type Service } from '@skep/model';
import { admissionNotes, type ImageFacts } from '@skep/orchestrator/admin/projects/quota';
import {
  decideRedeploy,
  isHandled,
  redeployService,
  requireUnchanged,
  type RedeployDecision,
  type RedeployFacts,
  type RunningImages,
} from '@skep/orchestrator/features/redeploy/redeploy';
import type { WriteTx } from '@skep/store';

import { coded } from '../../cluster/audit/audit-detail.ts';
import { changeEvent, recordRevision } from '../../cluster/audit/service-change.ts';
import type { AuditDraft, EventDraft } from '../../consensus/state/state-access.ts';
import { recordServiceDeployment } from '../deployments/record.ts';

type Trigger = RedeployFacts['trigger'];

/** Where the image of a tag comes from, according to the inventories of the nodes. */
export type ImageOrigin =
  | { readonly type: 'nodes'; readonly digest: string }
  | { readonly type: 'registry' }
  /** No ready node has the tag. */
  | { readonly type: 'unknown' };

/** Resolves tags on the nodes and in registries. `tag` is a reference of the form `name:tag`. */
export interface RedeployImages {
  /** @throws SwarmError if the nodes have different images with this tag. */
  originOf(service: Service, tag: string): Promise<ImageOrigin>;
  /** Sends one request to the registry, with the credentials that apply to the service. */
  registryDigest(service: Service, tag: string): Promise<string>;
  /** Lists the tags of the repository in its registry. */
  registryTags(service: Service, tag: string): Promise<readonly string[]>;
  /** Compares the images of the running tasks with a digest. Returns undefined if no task runs. */
  compareTasks(service: Service, digest: string): Promise<RunningImages | undefined>;
  /** Verifies the signature of an image, if the service's project requires one. */
  verify?(service: Service, image: string): Promise<ImageFacts | undefined>;
}

export interface RedeployPlan {
  readonly trigger: Trigger;
  /** The service as it was before the tag was resolved. */
  readonly service: Service;
  /** `name:tag@digest`. */
  readonly image: string;
  readonly isLocal: boolean;
  readonly signature?: ImageFacts | undefined;
  readonly decision: RedeployDecision;
}

interface RedeployRequest {
  readonly trigger: Trigger;
  readonly service: Service;
  readonly tag: string;
  /** The image will not be deployed, so its signature is not verified. */
  readonly isReportOnly?: boolean;
}

/** Resolves a tag and decides what to do with a service. It changes nothing. */
export async function planRedeploy(
  images: RedeployImages,
  { trigger, service, tag, isReportOnly = false }: RedeployRequest,
): Promise<RedeployPlan> {
  const origin = await images.originOf(service, tag);
  const { isLocalImage, watchedImage = '' } = service.redeploy ?? {};
  if (origin.type === 'unknown' && isLocalImage === true && taggedNameOf(watchedImage) === tag) {
    throw new SwarmError(
      'unavailable',
      `no ready node has the locally built image ${tag}; start the node that built it, or build it again`,
    );
  }
  const digest = origin.type === 'nodes' ? origin.digest : await images.registryDigest(service, tag);
  const image = `${tag}@${digest}`;
  const isKnown =
    pinnedDigestOf(service.spec.task.container.image) !== undefined ||
    (trigger === 'watch' && isHandled(service, image));
  const running = isKnown ? undefined : await images.compareTasks(service, digest);
  const decision = decideRedeploy({ trigger, service, image, running });
  const signature =
    decision.type === 'update' && !isReportOnly ? await images.verify?.(service, image) : undefined;
  return { trigger, service, image, isLocal: origin.type === 'nodes', signature, decision };
}

const CAUSES = {
  webhook: { message: 'redeploy webhook', code: 'byWebhook', trigger: 'webhook' },
  watch: { message: 'image watch', code: 'byWatch', trigger: 'imageWatch' },
} as const;

/**
 * Starts the update of a plan, and records the revision and the deployment with its cause.
 * @throws SwarmError `version_conflict` if the service has changed since the plan.
 */
export function commitRedeploy(tx: WriteTx, plan: RedeployPlan, actor: Actor, deploymentId: string): Service {
  const { trigger, service, image, isLocal, signature } = plan;
  admissionNotes(tx).images.set(image, { ...signature, isLocal });
  const updated = redeployService(tx, requireUnchanged(tx, service), image);
  recordRevision(tx, updated, { actor }, CAUSES[trigger].message);
  const origin = { id: deploymentId, actor, trigger: CAUSES[trigger].trigger };
  recordServiceDeployment(tx, { before: service, after: updated }, origin);
  return updated;
}

/** Returns the audit entry and the events of {@link commitRedeploy}. */
export function redeployChange(
  { trigger, service: { id, spec }, image }: RedeployPlan,
  actor: Actor,
): Pick<AuditDraft, 'action' | 'target'> & {
  readonly detail: ReturnType<typeof coded>;
  readonly events: () => readonly EventDraft[];
} {
  return {
    action: 'service.redeploy',
    target: { kind: 'service', id, name: spec.name },
    detail: [...coded(CAUSES[trigger].code), ...coded('image', image)],
    events: () => [changeEvent('updated', { id, name: spec.name }, { actor })],
  };
}
