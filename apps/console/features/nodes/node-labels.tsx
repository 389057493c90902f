'use client';

import { ownValue } from '@skep/kernel/json';
import { Plus, X } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { useRows } from '../../live/live.tsx';
import { nodeName, type NodeRow } from '../../live/rows.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, IconButton } from '../../ui/controls/button.tsx';
import { Field, TextInput } from '../../ui/controls/field.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import type { LabelChange } from '../undo/inverse.ts';
import { offerUndo } from '../undo/offer.ts';

const LabelDialog = lazyDialog(async () => (await import('./label-dialog.tsx')).LabelDialog);

/** Panel that edits a node's labels. Each label is patched separately, so concurrent changes are preserved. */
export function NodeLabels({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('nodes');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('node.operate');
  const [text, setText] = useState('');
  const labels = Object.entries(node.spec.labels ?? {});
  const services = useRows('services');
  const [pendingChange, setPendingChange] = useState<LabelChange>();
  const action = useMutation(async (change: LabelChange): Promise<true> => {
    await syncedCall('patchNode', { params: { node: node.id }, body: { labels: change } });
    const before = Object.fromEntries(
      Object.keys(change).map((key) => [key, ownValue(node.spec.labels, key) ?? null]),
    );
    offerUndo({ name: nodeName(node), change: { kind: 'labels', id: node.id, before, after: change } });
    if (Object.values(change).some((value) => value !== null)) {
      setText('');
    }
    return true;
  });
  /** Applies a change immediately, or opens a preview if it affects placement. */
  const requestChange = useMutation(async (input: LabelChange | string) => {
    // Loaded on demand, because only a label change needs the constraint parser.
    const { affectsPlacement, parseLabel } = await import('./label-effect.ts');
    const change = typeof input === 'string' ? parseLabel(input) : input;
    if (change === undefined) {
      return;
    }
    action.clear();
    if (affectsPlacement(node, change, services)) {
      setPendingChange(change);
    } else {
      await action.run(change);
    }
  });
  return (
    <Panel title={t('labels')} isSpaced>
      {labels.length === 0 ? <p className="text-muted">{t('noLabels')}</p> : null}
      <ul className="flex flex-wrap gap-1.5">
        {labels.map(([key, value]) => (
          <li key={key} className="inline-flex h-6 items-center rounded-sm border border-line bg-raised pl-2">
            <code>
              {key}
              <span className="text-muted">=</span>
              {value}
            </code>
            <IconButton
              label={t('removeLabel', { key })}
              blocked={blocked}
              className="size-6! min-h-0!"
              onClick={() => void requestChange.run({ [key]: null })}
            >
              <X size={12} />
            </IconButton>
          </li>
        ))}
      </ul>
      <Form
        className="flex items-end gap-2"
        canSubmit={blocked === undefined}
        onSubmit={() => void requestChange.run(text)}
      >
        <Field label={t('addLabel')} className="flex-1">
          {(control) => (
            <TextInput
              {...control}
              mono
              example="zone=east"
              value={text}
              onChange={(event) => {
                setText(event.target.value);
              }}
            />
          )}
        </Field>
        <Button
          type="submit"
          blocked={blocked}
          busy={requestChange.isBusy}
          icon={<Plus size={14} />}
          className="h-8!"
        >
          {t('add')}
        </Button>
      </Form>
      <InlineProblem
        error={requestChange.error ?? (pendingChange === undefined ? action.error : undefined)}
      />
      {pendingChange === undefined ? null : (
        <LabelDialog
          node={node}
          change={pendingChange}
          action={action}
          onClose={() => {
            setPendingChange(undefined);
            action.clear();
          }}
        />
      )}
    </Panel>
  );
}
