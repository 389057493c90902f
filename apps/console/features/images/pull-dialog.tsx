'use client';

import { useEffect, useMemo, useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { useRows } from '../../live/live.tsx';
import { nodeName, type NodeRow } from '../../live/rows.ts';
import { ShareBar } from '../../ui/charts/gauge.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { TextField, Checkbox } from '../../ui/controls/field.tsx';
import { ServerText } from '../../ui/controls/problem-scope.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Bytes } from '../../ui/format/quantity.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { toggleSelection } from '../../ui/table/selection.ts';

type Pull = ResponseOf<'pullImage'>['nodes'][number];

/** The node to copy an image from. */
export interface ImageSource {
  readonly nodeId: string;
  /** All nodes that store the image under this tag. */
  readonly holders: readonly string[];
}

interface PullDialogProps {
  /** If empty, the user enters the name. */
  readonly image: string;
  /** If set, the nodes copy the image from this node instead of pulling it by name. */
  readonly source?: ImageSource | undefined;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

/** Dialog that pre-pulls an image from a registry or a node, and shows each node's progress. */
export function PullDialog({ image: initialImage, source, onClose, onDone }: PullDialogProps) {
  const t = useTranslations('images');
  const c = useTranslations('common');
  const rows = useRows('nodes');
  const nodes = useMemo(
    () =>
      rows
        .filter(({ status }) => status.state === 'ready')
        .toSorted((a, b) => (nodeName(a) < nodeName(b) ? -1 : 1)),
    [rows],
  );
  const [image, setImage] = useState(initialImage);
  const [selected, setSelected] = useState<ReadonlySet<string>>(
    () => new Set(nodes.map(({ id }) => id).filter((id) => source?.holders.includes(id) !== true)),
  );
  const [pulls, setPulls] = useState<readonly Pull[]>([]);
  const isClosed = useRef(false);
  useEffect(() => {
    isClosed.current = false;
    return () => {
      isClosed.current = true;
    };
  }, []);
  const action = useMutation(async () => {
    setPulls([]);
    // Long polling: repeating the request follows the pull. It returns when a node finishes or after a timeout.
    for (let pending = [...selected]; pending.length > 0 && !isClosed.current;) {
      const response = await call('pullImage', {
        body: { image: image.trim(), nodes: pending, ...(source && { from: source.nodeId }) },
      });
      setPulls((old) => [
        ...old.filter(({ nodeId }) => !response.nodes.some((pull) => pull.nodeId === nodeId)),
        ...response.nodes,
      ]);
      pending = response.nodes.filter(({ isDone }) => !isDone).map(({ nodeId }) => nodeId);
    }
    onDone();
  });
  const isFinished = pulls.length > 0 && pulls.every(({ isDone }) => isDone);
  const missing = image.trim() === '' ? t('needsName') : selected.size === 0 ? t('needsNode') : undefined;
  return (
    <ActionDialog
      isForm
      title={source === undefined ? t('pull') : t('copy')}
      description={source === undefined ? t('pullText') : t('copyText')}
      confirm={source !== undefined ? t('copyNow') : isFinished ? t('pullAgain') : t('pullNow')}
      cancel={action.isBusy || isFinished ? c('close') : c('cancel')}
      blocked={missing}
      action={action}
      onClose={onClose}
    >
      <TextField
        label={t('image')}
        mono
        example="nginx:1.27"
        autoFocus={initialImage === ''}
        readOnly={action.isBusy || source !== undefined}
        value={image}
        onChange={setImage}
      />
      {pulls.length === 0 && !action.isBusy ? (
        <NodePicker nodes={nodes} selected={selected} onChange={setSelected} />
      ) : null}
      {action.isBusy && pulls.length === 0 ? (
        <p role="status" className="text-muted">
          {t('pullStarting')}
        </p>
      ) : null}
      {pulls.length === 0 ? null : (
        <ul className="space-y-2">
          {pulls
            .toSorted((a, b) => (a.node < b.node ? -1 : 1))
            .map((pull) => (
              <PullLine key={pull.nodeId} pull={pull} />
            ))}
        </ul>
      )}
      {action.isBusy ? <p className="text-xs text-muted">{t('pullContinues')}</p> : null}
    </ActionDialog>
  );
}

function PullLine({ pull }: { readonly pull: Pull }) {
  const t = useTranslations('images');
  const { node, isDone, status, error, currentBytes, totalBytes } = pull;
  return (
    <li>
      <p className="flex items-center gap-2">
        <StateGlyph
          glyph={error !== undefined ? 'failed' : isDone ? 'complete' : 'starting'}
          family={error !== undefined ? 'bad' : isDone ? 'ok' : 'go'}
        />
        <strong className="font-medium">{node}</strong>
        <span className="min-w-0 flex-1 truncate text-muted">
          {error !== undefined ? '' : isDone ? t('pulled') : status}
        </span>
        {isDone || currentBytes === undefined ? null : (
          <span className="text-xs">
            <Bytes value={currentBytes} />
            {totalBytes === undefined ? null : (
              <>
                {' / '}
                <Bytes value={totalBytes} />
              </>
            )}
          </span>
        )}
      </p>
      {error === undefined ? null : (
        <p className="pl-5 break-words text-bad">
          <ServerText text={error.message} />
        </p>
      )}
      {isDone || currentBytes === undefined || totalBytes === undefined || totalBytes === 0 ? null : (
        <ShareBar share={currentBytes / totalBytes} isProgress label={status} className="mt-1 ml-5 h-1.5" />
      )}
    </li>
  );
}

interface NodePickerProps {
  readonly nodes: readonly NodeRow[];
  readonly selected: ReadonlySet<string>;
  readonly onChange: (selected: ReadonlySet<string>) => void;
}

function NodePicker({ nodes, selected, onChange }: NodePickerProps) {
  const t = useTranslations('hosts');
  const areAllSelected = nodes.every(({ id }) => selected.has(id));
  return (
    <fieldset>
      <legend className="mb-1 flex w-full items-center justify-between font-medium">
        {t('nodes')}
        <Button
          tone="ghost"
          onClick={() => onChange(areAllSelected ? new Set() : new Set(nodes.map(({ id }) => id)))}
        >
          {areAllSelected ? t('selectNone') : t('selectAll')}
        </Button>
      </legend>
      <div className="grid max-h-48 gap-1 overflow-y-auto sm:grid-cols-2">
        {nodes.map((node) => (
          <Checkbox
            key={node.id}
            label={nodeName(node)}
            checked={selected.has(node.id)}
            onChange={() => onChange(toggleSelection(selected, node.id))}
          />
        ))}
      </div>
    </fieldset>
  );
}
