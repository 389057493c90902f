'use client';

import { useTranslations } from 'use-intl';

import type { ImageView } from '@skep/contract';

const isLocalOnly = ({ tags, isInRegistry }: ImageView) => isInRegistry === false && tags.length > 0;

/** Whether a tagged image is in no registry, or one of its tags refers to different images. */
export function hasImageNote(image: ImageView): boolean {
  return isLocalOnly(image) || (image.ambiguousTags ?? []).length > 0;
}

interface ImageNoteProps {
  readonly image: ImageView;
  /** Wraps the text instead of truncating it. */
  readonly isExpanded?: boolean;
}

export function ImageNote({ image, isExpanded = false }: ImageNoteProps) {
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
