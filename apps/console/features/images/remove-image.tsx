'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ImageView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { NodeFailures } from '../hosts/node-results.tsx';
import { imageTitle } from './image-title.ts';

type Results = Parameters<typeof NodeFailures>[0]['results'];

interface RemoveImageProps {
  readonly image: ImageView;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

/** Dialog that removes an image and all its tags from every node. */
export function RemoveImage({ image, onClose, onDone }: RemoveImageProps) {
  const t = useTranslations('images');
  const c = useTranslations('common');
  const [results, setResults] = useState<Results>([]);
  const action = useMutation(async () => {
    // Not forced, because a container may have started to use the image since the list was loaded.
    const { items } = await call('pruneHosts', {
      body: { items: image.nodes.map(({ nodeId }) => ({ kind: 'image' as const, nodeId, id: image.id })) },
    });
    setResults(items);
    onDone();
    if (items.every(({ error }) => error === undefined)) {
      onClose();
    }
  });
  return (
    <ActionDialog
      title={t('removeTitle', { name: imageTitle(image) })}
      description={t('removeText', {
        count: image.nodes.length,
        isInRegistry: image.isInRegistry === false ? 'no' : 'yes',
      })}
      confirm={c('remove')}
      tone="danger"
      action={action}
      onClose={onClose}
    >
      <ul className="mono break-all">
        {(image.tags.length === 0 ? [image.id] : image.tags).map((name) => (
          <li key={name}>{name}</li>
        ))}
      </ul>
      <p className="text-muted">{image.nodes.map(({ node }) => node).join(', ')}</p>
      <NodeFailures results={results} />
    </ActionDialog>
  );
}
