'use client';

import { useTranslations } from 'use-intl';

import type { ContainerView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { ConfirmRemoval } from '../../ui/dialogs/confirm-removal.tsx';
import { isUp } from './container-state.ts';

/** Container actions that need confirmation. Starting does not. */
export type ContainerAction = 'stop' | 'restart' | 'remove';

interface ContainerDialogProps {
  readonly verb: ContainerAction;
  readonly container: ContainerView;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

async function runAction(verb: ContainerAction, container: ContainerView): Promise<void> {
  const params = { container: container.id };
  const query = { node: container.nodeId };
  if (verb === 'remove') {
    await call('removeContainer', { params, query: isUp(container) ? { ...query, force: true } : query });
  } else {
    await call(verb === 'stop' ? 'stopContainer' : 'restartContainer', { params, query });
  }
}

function commandOf(verb: ContainerAction, container: ContainerView): string {
  const { name } = container;
  return verb === 'remove'
    ? `swarm container rm ${isUp(container) ? '--force ' : ''}${name}`
    : `docker ${verb} ${name}`;
}

/** Dialog that confirms stopping, restarting or removing a container. */
export function ContainerDialog({ verb, container, onClose, onDone }: ContainerDialogProps) {
  const t = useTranslations('containers');
  const { name, node } = container;
  return (
    <ConfirmRemoval
      title={t(`confirmTitle.${verb}`, { name, node })}
      text={verb === 'remove' && isUp(container) ? t('explain.removeRunning') : t(`explain.${verb}`)}
      // The command must run on the container's node.
      command={`${commandOf(verb, container)}   # ${node}`}
      confirm={t(`verbs.${verb}`)}
      onClose={onClose}
      act={async () => {
        await runAction(verb, container);
        onDone();
      }}
    />
  );
}
