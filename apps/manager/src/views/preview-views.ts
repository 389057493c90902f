import type { PreviewView, PreviewsView } from '@skep/contract';
import { defined } from '@skep/kernel';
import { STACK_LABEL, type Preview, type PreviewHealth, type PreviewSettings } from '@skep/model';
import {
  previewSettingsOf,
  previewStatusOf,
  previewsOf,
} from '@skep/orchestrator/control/previews/preview-state';
import type { ReadTx } from '@skep/store';

/** `tx` is the complete state, because a preview is in another project than its stack. */
export function toPreviewView(tx: ReadTx, preview: Preview, sleeping = sleepingStacks(tx)): PreviewView {
  const { id, head, deployed, approval, isAdmitted, removal, activeAtMs } = preview;
  const { state, deployment, error } = previewStatusOf(tx, preview);
  const settings =
    isAdmitted === true && removal === undefined ? previewSettingsOf(tx, preview.source) : undefined;
  return defined<PreviewView>({
    name: id,
    ...head,
    state,
    isSleeping: sleeping.has(id) || undefined,
    deployedCommit: deployed?.commit,
    url: removal === undefined ? deployed?.url : undefined,
    deploymentId: deployment?.id,
    approvedBy: approval?.by,
    error: state === 'live' ? undefined : error,
    expiresAtMs: settings && activeAtMs + settings.expireAfterMs,
  });
}

const sleepingStacks = (tx: ReadTx): ReadonlySet<string | undefined> =>
  new Set(tx.list('service').flatMap(({ sleeping, spec }) => (sleeping ? [spec.labels?.[STACK_LABEL]] : [])));

function toSettingsView(settings: PreviewSettings): NonNullable<PreviewsView['settings']> {
  const { variables, forge, owner, password: _password, setAtMs: _time, ...options } = settings;
  return defined({
    ...options,
    variableNames: Object.keys(variables).sort(),
    forge: forge && { kind: forge.kind, apiUrl: forge.apiUrl, path: forge.path },
    owner: owner.actor,
  });
}

export function toPreviewsView(tx: ReadTx, source: string, health: PreviewHealth | undefined): PreviewsView {
  const [settings, sleeping] = [previewSettingsOf(tx, source), sleepingStacks(tx)];
  return defined<PreviewsView>({
    settings: settings === undefined ? null : toSettingsView(settings),
    items: previewsOf(tx, source).map((preview) => toPreviewView(tx, preview, sleeping)),
    checkedAtMs: health?.checkedAtMs,
    error: health?.error?.message,
  });
}
