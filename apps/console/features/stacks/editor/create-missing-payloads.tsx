'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Plan } from '@skep/contract';

import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { useBlocked } from '../../session/blocked.ts';

const CreatePayload = lazyDialog(
  async () => (await import('../../payloads/create-payload.tsx')).CreatePayload,
);

type MissingPayload = NonNullable<Plan['missingPayloads']>[number];

interface CreateMissingPayloadsProps {
  readonly missing: readonly MissingPayload[];
  readonly onClose: () => void;
}

/** Buttons that create the secrets and configs that a plan reports as missing, without leaving the editor. */
export function CreateMissingPayloads({ missing, onClose }: CreateMissingPayloadsProps) {
  const t = useTranslations('stackEditor.create');
  const blocked = { secret: useBlocked('secret.write'), config: useBlocked('config.write') };
  const [creating, setCreating] = useState<MissingPayload>();
  return (
    <div className="flex flex-wrap gap-2 empty:hidden">
      {missing.map(({ kind, name }) => (
        <Button
          key={`${kind} ${name}`}
          className="max-w-full"
          blocked={blocked[kind]}
          onClick={() => setCreating({ kind, name })}
        >
          {t(kind)} <code className="truncate py-1">{name}</code>
        </Button>
      ))}
      {creating === undefined ? null : (
        <CreatePayload
          kind={creating.kind}
          initialName={creating.name}
          onClose={() => {
            setCreating(undefined);
            onClose();
          }}
        />
      )}
    </div>
  );
}
