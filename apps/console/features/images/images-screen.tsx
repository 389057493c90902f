'use client';

import { Download, Forward } from 'lucide-react';
import { useCallback, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ImageView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { ImageName } from '../../components/cluster/service-cells.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, IconButton, RemoveButton } from '../../ui/controls/button.tsx';
import { Bytes, MutedTime } from '../../ui/format/quantity.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Empty } from '../../ui/layout/states.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { useFiltered } from '../../ui/lists/use-filtered.ts';
import { DataTable, RowCard, type Column } from '../../ui/table/data-table.tsx';
import { HostList, POLL_INTERVAL_MS } from '../hosts/host-list.tsx';
import { HostUsers } from '../hosts/host-users.tsx';
import { PruneButton } from '../hosts/prune-button.tsx';
import { useBlocked } from '../session/blocked.ts';
import { ImageNodes } from './image-nodes.tsx';
import { imageTitle, shortImageId } from './image-title.ts';
import type { ImageSource } from './pull-dialog.tsx';

const isLocalOnly = ({ tags, isInRegistry }: ImageView) => isInRegistry === false && tags.length > 0;

const PullDialog = lazyDialog(async () => (await import('./pull-dialog.tsx')).PullDialog);
const RemoveImage = lazyDialog(async () => (await import('./remove-image.tsx')).RemoveImage);

const FACETS = ['node'];
const NONE: readonly ImageView[] = [];

const usersOf = ({ nodes }: ImageView) =>
  nodes.flatMap(({ nodeId, usedBy }) => usedBy.map((user) => ({ ...user, nodeId })));

/**
 * Returns the node to copy an image from if a pull by name would not find it: no registry has it, or its tag is
 * ambiguous.
 */
function sourceOf({ tags, nodes, isInRegistry, ambiguousTags = [] }: ImageView): ImageSource | undefined {
  const [image] = tags;
  const node = nodes.find((each) => image !== undefined && each.tags.includes(image));
  return image === undefined ||
    node === undefined ||
    (isInRegistry !== false && !ambiguousTags.includes(image))
    ? undefined
    : {
        nodeId: node.nodeId,
        holders: nodes.filter((each) => each.tags.includes(image)).map(({ nodeId }) => nodeId),
      };
}

export function ImagesScreen() {
  const t = useTranslations('images');
  const query = usePolling('images', (signal) => call('listImages', { signal }), POLL_INTERVAL_MS);
  const blocked = useBlocked('image.write');
  const [pullTarget, setPullTarget] = useState<{
    readonly image: string;
    readonly source?: ImageSource | undefined;
  }>();
  const [removeTarget, setRemoveTarget] = useState<ImageView>();
  const images = query.data?.items ?? NONE;
  const fieldsOf = useCallback(
    (image: ImageView): FilterFields => ({
      name: [...image.tags, ...image.digests],
      id: image.id,
      node: image.nodes.map(({ node }) => node),
      service: image.services.map(({ name }) => name),
      state: image.isUnused ? t('unused') : t('used'),
      platform: `${image.os}/${image.architecture}`,
    }),
    [t],
  );
  const list = useFiltered(images, fieldsOf, FACETS);
  const columns = useColumns();
  const pullButton = (image: ImageView) => {
    const source = sourceOf(image);
    return (
      <IconButton
        label={t(source === undefined ? 'pullOf' : 'copyOf', { name: imageTitle(image) })}
        blocked={blocked ?? (image.tags.length === 0 ? t('untagged') : undefined)}
        onClick={() => setPullTarget({ image: image.tags[0] ?? '', source })}
      >
        {source === undefined ? <Download size={14} /> : <Forward size={14} />}
      </IconButton>
    );
  };
  const rowActions = (image: ImageView) => (
    <>
      {pullButton(image)}
      <RemoveButton
        label={t('removeOf', { name: imageTitle(image) })}
        blocked={blocked ?? (image.isUnused ? undefined : t('inUse'))}
        onClick={() => setRemoveTarget(image)}
      />
    </>
  );
  return (
    <Page
      title={t('title')}
      actions={
        <>
          <PruneButton kind="image" onDone={query.reload} />
          <Button
            tone="primary"
            icon={<Download size={16} />}
            blocked={blocked}
            onClick={() => setPullTarget({ image: '' })}
          >
            {t('pull')}
          </Button>
        </>
      }
    >
      <HostList
        query={query}
        errorTitle={t('failed')}
        list={list}
        label={t('filter')}
        example={t('filterHint')}
        empty={
          <Empty title={t('empty')} command="swarm image pull nginx:1.27">
            {t('emptyText')}
          </Empty>
        }
      >
        <DataTable
          label={t('title')}
          columns={columns}
          rows={list.shown}
          rowKey={({ id }) => id}
          initialSort="name"
          actions={rowActions}
          note={(image) => (hasImageNote(image) ? <ImageNote image={image} /> : null)}
          card={(image) => (
            <RowCard actions={rowActions(image)}>
              <p className="mono font-medium break-all">{imageTitle(image)}</p>
              <p className="flex items-center justify-between gap-3 text-xs text-muted">
                <Bytes value={image.sizeBytes} />
                <span className="-my-2">
                  <ImageNodes image={image} />
                </span>
              </p>
              <p className="text-xs">
                <HostUsers users={usersOf(image)} unused={t('unused')} />
              </p>
              {hasImageNote(image) ? (
                <p className="text-xs">
                  <ImageNote image={image} isExpanded />
                </p>
              ) : null}
            </RowCard>
          )}
        />
      </HostList>
      {pullTarget === undefined ? null : (
        <PullDialog {...pullTarget} onClose={() => setPullTarget(undefined)} onDone={query.reload} />
      )}
      {removeTarget === undefined ? null : (
        <RemoveImage image={removeTarget} onClose={() => setRemoveTarget(undefined)} onDone={query.reload} />
      )}
    </Page>
  );
}

function useColumns(): readonly Column<ImageView>[] {
  const t = useTranslations('images');
  return useMemo(
    () => [
      {
        key: 'name',
        header: t('name'),
        cell: (image) => (
          <span className="whitespace-nowrap">
            <ImageName image={imageTitle(image)} max={40} />
            {image.tags.length > 1 ? <span className="text-muted"> +{image.tags.length - 1}</span> : null}
          </span>
        ),
        sort: imageTitle,
      },
      {
        key: 'size',
        header: t('size'),
        width: '100px',
        align: 'end',
        cell: ({ sizeBytes }) => <Bytes value={sizeBytes} />,
        sort: ({ sizeBytes }) => sizeBytes,
      },
      {
        key: 'nodes',
        header: t('nodes'),
        width: '240px',
        hideBelow: 'md',
        cell: (image) => <ImageNodes image={image} />,
        sort: ({ nodes }) => nodes.length,
      },
      {
        key: 'users',
        header: t('usedBy'),
        width: '240px',
        hideBelow: 'md',
        cell: (image) => <HostUsers users={usersOf(image)} unused={t('unused')} />,
        sort: (image) => usersOf(image).length,
      },
      {
        key: 'id',
        header: t('id'),
        width: '120px',
        hideBelow: 'xl',
        cell: ({ id }) => <code className="text-muted">{shortImageId(id)}</code>,
      },
      {
        key: 'created',
        header: t('created'),
        width: '110px',
        hideBelow: 'lg',
        cell: ({ createdAtMs }) => <MutedTime atMs={createdAtMs} />,
        sort: ({ createdAtMs }) => createdAtMs,
      },
    ],
    [t],
  );
}

/** Whether a tagged image is in no registry, or one of its tags refers to different images. */
function hasImageNote(image: ImageView): boolean {
  return isLocalOnly(image) || (image.ambiguousTags ?? []).length > 0;
}

interface ImageNoteProps {
  readonly image: ImageView;
  /** Wraps the text instead of truncating it. */
  readonly isExpanded?: boolean;
}

function ImageNote({ image, isExpanded = false }: ImageNoteProps) {
  const t = useTranslations('images');
  const { nodes, ambiguousTags = [] } = image;
  const node = nodes.length === 1 ? nodes[0]?.node : undefined;
  const text = [
    ...(isLocalOnly(image) ? [node === undefined ? t('inNoRegistry') : t('onlyOnNode', { node })] : []),
    ...(ambiguousTags.length > 0 ? [t('ambiguous', { tags: ambiguousTags.join(', ') })] : []),
  ].join(' ');
  return (
    <span className="flex gap-1.5 text-muted">
      <span aria-hidden="true">└</span>
      <span className={isExpanded ? 'min-w-0 break-words' : 'truncate'}>{text}</span>
    </span>
  );
}
