'use client';

import { useTranslations } from 'use-intl';

import type { ImageView } from '@skep/contract';

type Note =
  | { readonly is: 'onlyHere'; readonly node: string }
  | { readonly is: 'inNoRegistry' }
  | { readonly is: 'ambiguous'; readonly tags: string };

/** Returns warnings for a tagged image that is in no registry, or whose tag refers to different images. */
export function imageNotes({ tags, nodes, isInRegistry, ambiguousTags = [] }: ImageView): readonly Note[] {
  const [first, ...others] = nodes;
  const isLocal = isInRegistry === false && tags.length > 0;
  return [
    ...(!isLocal
      ? []
      : first !== undefined && others.length === 0
        ? [{ is: 'onlyHere', node: first.node } as const]
        : [{ is: 'inNoRegistry' } as const]),
    ...(ambiguousTags.length === 0 ? [] : [{ is: 'ambiguous', tags: ambiguousTags.join(', ') } as const]),
  ];
}

interface ImageNoteProps {
  readonly image: ImageView;
  /** Wraps the text instead of truncating it. */
  readonly isExpanded?: boolean;
}

export function ImageNote({ image, isExpanded = false }: ImageNoteProps) {
  const t = useTranslations('images');
  const text = imageNotes(image)
    .map((note) =>
      note.is === 'onlyHere'
        ? t('onlyHere', { node: note.node })
        : note.is === 'ambiguous'
          ? t('ambiguous', { tags: note.tags })
          : t('inNoRegistry'),
    )
    .join(' ');
  return (
    <span className="flex gap-1.5 text-muted">
      <span aria-hidden="true">└</span>
      <span className={isExpanded ? 'min-w-0 break-words' : 'truncate'}>{text}</span>
    </span>
  );
}
