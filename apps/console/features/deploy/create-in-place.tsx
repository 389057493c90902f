'use client';

import { Plus } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useBlocked } from '../session/blocked.ts';

const CreateNetwork = lazyDialog(async () => (await import('../networks/create-network.tsx')).CreateNetwork);
const CreatePayload = lazyDialog(async () => (await import('../payloads/create-payload.tsx')).CreatePayload);

interface CreateInPlaceProps {
  readonly kind: 'network' | 'secret' | 'config';
  readonly onCreated: (created: { readonly id: string; readonly name: string }) => void;
}

/** Button that creates a network, secret or config without leaving the form. */
export function CreateInPlace({ kind, onCreated }: CreateInPlaceProps) {
  const t = useTranslations('deploy');
  const blocked = useBlocked(`${kind}.write`);
  const [isOpen, setOpen] = useState(false);
  const dialog = { onCreated, onClose: () => setOpen(false) };
  return (
    <>
      <Button icon={<Plus size={14} />} blocked={blocked} onClick={() => setOpen(true)}>
        {t(`create.${kind}`)}
      </Button>
      {isOpen && kind === 'network' ? <CreateNetwork {...dialog} /> : null}
      {isOpen && kind !== 'network' ? <CreatePayload kind={kind} {...dialog} /> : null}
    </>
  );
}
