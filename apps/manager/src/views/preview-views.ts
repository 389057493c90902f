import type { PreviewView, PreviewsView } from '@skep/contract';
import { describeReason, failureMessage } from '@skep/controlplane/deployments';
import { defined } from '@skep/kernel';
import type { Node, Preview, PreviewHealth, PreviewSettings, Service } from '@skep/model';
import {
  previewSettingsOf,
  previewStatusOf,
  previewsOf,
} from '@skep/orchestrator/features/previews/preview-state';
import { serviceProblem, summarise, taskFacts } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

/** `tx` is the complete state, because a preview is in another project than its stack. */
export function toPreviewView(tx: ReadTx, preview: Preview, nowMs: number): PreviewView {
  const { id, head, deployed, approval, isAdmitted, removal, activeAtMs } = preview;
  const { state, deployment, error } = previewStatusOf(tx, preview);
  const settings =
    isAdmitted === true && removal === undefined ? previewSettingsOf(tx, preview.source) : undefined;
  const services = tx.find('service', 'stack', id).filter(({ pendingDelete }) => pendingDelete !== true);
  const problem = state === 'live' ? problemOf(tx, services, nowMs) : undefined;
  return defined<PreviewView>({
    name: id,
    ...head,
    state,
    isSleeping: services.some(({ sleeping }) => sleeping !== undefined) || undefined,
    isDegraded: problem === undefined ? undefined : true,
    deployedCommit: deployed?.commit,
    url: removal === undefined ? deployed?.url : undefined,
    deploymentId: deployment?.id,
    approvedBy: approval?.by,
    error: state === 'live' ? problem : error,
    expiresAtMs: settings && activeAtMs + settings.expireAfterMs,
  });
}

/** A deployment stays live when its tasks fail later, so the health of a preview comes from its services. */
function problemOf(tx: ReadTx, services: readonly Service[], nowMs: number): string | undefined {
  const nodeOf = (id: string): Node | undefined => tx.get('node', id);
  for (const service of services.filter(({ schedule }) => schedule === undefined)) {
    const summary = summarise(service, tx.tasksByService(service.id).map(taskFacts), nodeOf, nowMs);
    const isLate = summary.state.family === 'bad' || summary.state.family === 'warn';
    const reason =
      isLate && summary.healthy < summary.desired ? serviceProblem(service, summary, nodeOf) : undefined;
    if (reason !== undefined) {
      return failureMessage(`${service.spec.name}: ${describeReason(reason)}`);
    }
  }
  return undefined;
}

function toSettingsView(settings: PreviewSettings): NonNullable<PreviewsView['settings']> {
  const { variables, forge, owner, password: _password, setAtMs: _time, ...options } = settings;
  return defined({
    ...options,
    variableNames: Object.keys(variables).sort(),
    forge: forge && { kind: forge.kind, apiUrl: forge.apiUrl, path: forge.path },
    owner: owner.actor,
  });
}

export function toPreviewsView(
  tx: ReadTx,
  source: string,
  health: PreviewHealth | undefined,
  nowMs: number,
): PreviewsView {
  const settings = previewSettingsOf(tx, source);
  return defined<PreviewsView>({
    settings: settings === undefined ? null : toSettingsView(settings),
    items: previewsOf(tx, source).map((preview) => toPreviewView(tx, preview, nowMs)),
    checkedAtMs: health?.checkedAtMs,
    error: health?.error?.message,
  });
}
