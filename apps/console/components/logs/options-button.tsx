'use client';

import { SlidersHorizontal } from 'lucide-react';
import { useTranslations } from 'use-intl';

import { IconButton } from '../../ui/controls/button.tsx';

interface OptionsButtonProps {
  readonly isOpen: boolean;
  readonly onChange: (isOpen: boolean) => void;
}

/** Shows and hides the log controls that do not fit on a phone. */
export function OptionsButton({ isOpen, onChange }: OptionsButtonProps) {
  const t = useTranslations('logs');
  return (
    <IconButton
      label={t('options')}
      tone="plain"
      aria-expanded={isOpen}
      className="size-8! aria-expanded:border-accent! aria-expanded:text-accent!"
      onClick={() => onChange(!isOpen)}
    >
      <SlidersHorizontal size={14} />
    </IconButton>
  );
}
