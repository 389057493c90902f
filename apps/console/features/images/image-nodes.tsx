'use client';

import clsx from 'clsx';
import { useRouter } from 'next/navigation';
import { useTranslations } from 'use-intl';

import type { ImageView } from '@skep/contract';

import { useRows } from '../../live/live.tsx';
import { nodeName } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Menu } from '../../ui/popups/menu.tsx';
import { imageTitle } from './image-title.ts';

const SQUARES_MAX = 24;

/**
 * Shows which nodes store an image: one square per node, in a fixed order, filled if a container uses the image.
 * The count opens a menu with the node names.
 */
export function ImageNodes({ image }: { readonly image: ImageView }) {
  const t = useTranslations('images');
  const router = useRouter();
  const copies = new Map(image.nodes.map((node) => [node.nodeId, node]));
  // The images of a node that is down are unknown, so it does not count as lacking this one.
  const nodes = useRows('nodes').filter(({ id, status }) => status.state !== 'down' || copies.has(id));
  const label = t('onNodes', {
    count: image.nodes.length,
    total: Math.max(nodes.length, image.nodes.length),
  });
  const heading = t('whichNodes', { name: imageTitle(image) });
  return (
    <span className="flex items-center gap-2">
      {nodes.length > SQUARES_MAX ? null : (
        <span aria-hidden="true" className="flex gap-0.5">
          {nodes
            .toSorted((a, b) => (nodeName(a) < nodeName(b) ? -1 : 1))
            .map(({ id }) => {
              const copy = copies.get(id);
              return (
                <span
                  key={id}
                  className={clsx(
                    'size-2.5 rounded-[1px] border',
                    copy === undefined ? 'border-dashed border-control/70' : 'border-muted',
                    copy !== undefined && copy.usedBy.length > 0 && 'bg-muted',
                  )}
                />
              );
            })}
        </span>
      )}
      <Menu
        trigger={
          <Button tone="ghost" className="-mx-1.5 px-1.5! figures">
            <span>
              {label}
              <span className="sr-only">, {heading}</span>
            </span>
          </Button>
        }
        heading={heading}
        entries={image.nodes
          .toSorted((a, b) => (a.node < b.node ? -1 : 1))
          .map(({ node, nodeId, usedBy }) => ({
            key: nodeId,
            label: (
              <>
                {node}
                {usedBy.length > 0 ? <span className="text-muted"> · {t('used')}</span> : null}
              </>
            ),
            onSelect: () => {
              router.push(routes.node({ name: node, id: nodeId }));
            },
          }))}
      />
    </span>
  );
}
