import type { PreviewView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import type { PreviewState } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import { note, print } from '../../terminal/output.ts';
import { timeoutMs, type WaitFlags } from '../../wait/flags.ts';
import { pollUntilDone } from '../../wait/poll.ts';
import { stateText } from './preview-text.ts';

const IN_PROGRESS: ReadonlySet<PreviewState> = new Set(['seeding', 'deploying', 'removing']);
/** The controller admits a preview within a moment. If it stays queued, the maximum is reached. */
const ADMISSION_MS = 3000;

/** Waits for the result of a change to a preview, and prints its address or its name. @throws SwarmError if it fails. */
export async function waitForPreview(
  { client }: Connection,
  stack: string,
  changed: PreviewView,
  flags: WaitFlags,
): Promise<void> {
  if (flags.detach === true) {
    print(changed.name);
    return;
  }
  let shown = '';
  const show = (line: string): void => {
    if (line !== shown && flags.quiet !== true) {
      note(line);
    }
    shown = line;
  };
  const startedMs = performance.now();
  const { name, state, isDegraded, url, error } = await pollUntilDone<PreviewView>({
    check: async () => {
      const { items } = await client.call('listPreviews', { params: { stack } });
      const item = items.find((each) => each.name === changed.name) ?? { ...changed, state: 'removed' };
      const isAdmitting = item.state === 'queued' && performance.now() - startedMs < ADMISSION_MS;
      if (!isAdmitting) {
        show(
          [`${item.name}: ${stateText(item)}`, item.state === 'removing' ? item.error : undefined]
            .filter(Boolean)
            .join(': '),
        );
      }
      return isAdmitting || IN_PROGRESS.has(item.state) ? undefined : item;
    },
    onOutage: ({ message }) => show(`waiting for the managers: ${message}`),
    detachHint: `Follow the preview with: swarm preview ls ${stack}`,
    limitMs: timeoutMs(flags),
  });
  if (changed.state !== 'removing' && changed.state !== 'removed' && state !== 'live') {
    const remedy = state === 'queued' ? 'the maximum is reached; remove a preview, or raise --max' : error;
    throw new SwarmError(
      'failed_precondition',
      `preview ${name} is not live: ${remedy ?? 'it has changed in the meantime'}`,
    );
  }
  if (isDegraded === true) {
    throw new SwarmError('failed_precondition', `preview ${name} is degraded: ${error ?? ''}`);
  }
  print(url ?? name);
}
