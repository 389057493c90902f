'use client';

import { useState, type ComponentProps } from 'react';

import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { Field, TextInput } from '../../ui/controls/field.tsx';
import { useCan } from '../session/session.tsx';
import type { TagSuggestions as Suggestions } from './tag-suggestions.tsx';

/** If the chunk fails to load, such as after an upgrade, the field works without suggestions. */
const TagSuggestions = lazyNamed((): Promise<typeof Suggestions> =>
  import('./tag-suggestions.tsx').then(
    (module) => module.TagSuggestions,
    () => () => null,
  ),
);

interface ImageFieldProps extends Omit<ComponentProps<typeof Field>, 'children'> {
  readonly value: string;
  readonly onChange: (image: string) => void;
  /** The existing service, whose registry credentials also apply. */
  readonly service?: string | undefined;
  readonly autoFocus?: boolean;
}

/** A combobox for an image reference. It suggests tags after the colon; a click or the down arrow shows the newest. */
export function ImageField({ value, onChange, service, autoFocus = false, ...field }: ImageFieldProps) {
  const canList = useCan('service.write');
  /** The input element, from the first request for suggestions until it loses the focus. */
  const [anchor, setAnchor] = useState<HTMLInputElement>();
  const [shown, setShown] = useState<ComponentProps<typeof Suggestions>['shown']>('none');
  const open = (input: HTMLInputElement) => {
    setShown(anchor === undefined || shown === 'none' ? 'all' : shown);
    setAnchor(input);
  };
  return (
    <Field {...field}>
      {(control) => (
        <div className="relative">
          <TextInput
            {...control}
            role="combobox"
            aria-autocomplete="list"
            // The list sets both attributes while it is shown.
            aria-expanded={false}
            aria-controls={undefined}
            mono
            autoFocus={autoFocus}
            example="nginx:alpine"
            value={value}
            onChange={({ target }) => {
              onChange(target.value);
              setAnchor(target);
              setShown('matching');
            }}
            onClick={({ currentTarget }) => open(currentTarget)}
            onKeyDown={(event) => {
              if (event.key === 'ArrowDown') {
                event.preventDefault();
                open(event.currentTarget);
              }
            }}
            onBlur={() => setAnchor(undefined)}
          />
          {anchor === undefined || !canList ? null : (
            <LazyBoundary>
              <TagSuggestions
                field={anchor}
                text={value}
                service={service}
                shown={shown}
                onPick={(image) => {
                  onChange(image);
                  setShown('none');
                }}
                onClose={() => setShown('none')}
              />
            </LazyBoundary>
          )}
        </div>
      )}
    </Field>
  );
}
