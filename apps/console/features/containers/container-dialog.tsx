'use client';

import { useTranslations } from 'use-intl';

import type { ContainerView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { ConfirmRemoval } from '../../ui/dialogs/confirm-removal.tsx';
import { isUp } from './container-state.ts';

/** Starting ends nothing, so it is the one that does not ask. */
export type ContainerVerb = 'stop' | 'restart' | 'remove';

interface ContainerDialogProps {
  readonly verb: ContainerVerb;
  readonly container: ContainerView;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

async function act(verb: ContainerVerb, container: ContainerView): Promise<void> {
  const params = { container: container.id };
  const query = { node: container.nodeId };
  if (verb === 'remove') {
    await call('removeContainer', { params, query: isUp(container) ? { ...query, force: true } : query });
  } else {
    await call(verb === 'stop' ? 'stopContainer' : 'restartContainer', { params, query });
  }
}

function commandOf(verb: ContainerVerb, container: ContainerView): string {
  const { name } = container;
  return verb === 'remove'
    ? `swarm container rm ${isUp(container) ? '--force ' : ''}${name}`
    : `docker ${verb} ${name}`;
}

/** Asks before a program ends, or is gone with all that it wrote outside of volumes. */
export function ContainerDialog({ verb, container, onClose, onDone }: ContainerDialogProps) {
  const t = useTranslations('containers');
  const { name, node } = container;
  return (
    <ConfirmRemoval
      title={t(`ask.${verb}`, { name, node })}
      text={verb === 'remove' && isUp(container) ? t('explain.removeRunning') : t(`explain.${verb}`)}
      // The commands are about the host that they are typed on.
      command={`${commandOf(verb, container)}   # ${node}`}
      confirm={t(`verbs.${verb}`)}
      onClose={onClose}
      act={async () => {
        await act(verb, container);
        onDone();
      }}
    />
  );
}
