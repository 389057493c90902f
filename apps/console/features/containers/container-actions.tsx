'use client';

import { CircleStop, Ellipsis, Play, RotateCw, SquareTerminal, Trash2 } from 'lucide-react';
import { createContext, useContext, useMemo, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ContainerView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { sendDockRequest } from '../../components/dock/dock-requests.ts';
import { IconButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { PageActions } from '../../ui/layout/page-actions.tsx';
import { Menu } from '../../ui/popups/menu.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { isUp, shellNameOf } from './container-state.ts';

/** Container actions that need confirmation. Starting does not. */
type ContainerAction = 'stop' | 'restart' | 'remove';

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

interface Actions {
  readonly confirm: (verb: ContainerAction, container: ContainerView) => void;
  readonly start: (container: ContainerView) => void;
}

const ActionsContext = createContext<Actions>({ confirm: () => undefined, start: () => undefined });

interface ContainerActionsProps {
  /** Called after an action has succeeded. */
  readonly onDone: (verb: ContainerAction | 'start') => void;
  readonly children: ReactNode;
}

export function ContainerActions({ onDone, children }: ContainerActionsProps) {
  const t = useTranslations('containers');
  const { open, dialog } = useConfirmation((verb: ContainerAction, container: ContainerView) => ({
    title: t(`confirmTitle.${verb}`, { name: container.name, node: container.node }),
    text: verb === 'remove' && isUp(container) ? t('explain.removeRunning') : t(`explain.${verb}`),
    // The command must run on the container's node.
    command: `${commandOf(verb, container)}   # ${container.node}`,
    confirm: t(`verbs.${verb}`),
    act: () => runAction(verb, container).then(() => onDone(verb)),
  }));
  const startMutation = useMutation(async ({ id, nodeId }: ContainerView) => {
    await call('startContainer', { params: { container: id }, query: { node: nodeId } });
    onDone('start');
  });
  const { run } = startMutation;
  const actions = useMemo<Actions>(
    () => ({ confirm: open, start: (container) => void run(container) }),
    [open, run],
  );
  return (
    <ActionsContext value={actions}>
      <InlineProblem error={startMutation.error} padding="px-4 pt-4 sm:px-6" />
      {children}
      {dialog}
    </ActionsContext>
  );
}

export function useContainerActions(): Actions {
  return useContext(ActionsContext);
}

/**
 * Returns a function that gives the reason why a container cannot be changed: a missing permission, or a service owns
 * it.
 */
export function useContainerBlocked(): (container: ContainerView) => string | undefined {
  const t = useTranslations('containers');
  const blocked = useBlocked('container.write');
  return ({ task }) => (task === undefined ? blocked : t('ofService', { service: task.serviceName }));
}

/** Returns functions that open a shell in the dock and give the reason why none can be opened. */
export function useContainerShell(): {
  readonly blockedOf: (container: ContainerView) => string | undefined;
  readonly open: (container: ContainerView) => void;
} {
  const t = useTranslations('containers');
  const blocked = useBlocked('container.exec');
  return {
    blockedOf: ({ state }) => (state === 'running' ? blocked : t('needsRunning')),
    open: (container) => {
      const { name, nodeId } = container;
      sendDockRequest({ kind: 'shell', container: name, node: nodeId, name: shellNameOf(container) });
    },
  };
}

interface ContainerMenuProps {
  readonly container: ContainerView;
  /** Shows bordered buttons with a visible label, for a page header. */
  readonly isPlain?: boolean;
}

/** Shows a start or stop button and a menu with the other container actions. */
export function ContainerMenu({ container, isPlain = false }: ContainerMenuProps) {
  const t = useTranslations('containers');
  const { confirm, start } = useContainerActions();
  const blocked = useContainerBlocked()(container);
  const shell = useContainerShell();
  const { name } = container;
  const isRunning = isUp(container);
  const icon = isRunning ? <CircleStop size={14} /> : <Play size={14} />;
  const toggle = () => (isRunning ? confirm('stop', container) : start(container));
  const entries = [
    {
      key: 'shell',
      label: t('shell'),
      icon: <SquareTerminal size={14} />,
      shortcut: 'x',
      blocked: shell.blockedOf(container),
      onSelect: () => shell.open(container),
    },
    {
      key: 'restart',
      label: t('verbs.restart'),
      icon: <RotateCw size={14} />,
      shortcut: 'r',
      blocked,
      onSelect: () => confirm('restart', container),
    },
    'line',
    {
      key: 'remove',
      label: t('verbs.remove'),
      icon: <Trash2 size={14} />,
      tone: 'danger',
      blocked,
      onSelect: () => confirm('remove', container),
    },
  ] as const;
  if (isPlain) {
    const primary = {
      key: 'toggle',
      label: t(isRunning ? 'verbs.stop' : 'start'),
      icon,
      blocked,
      onSelect: toggle,
    };
    return <PageActions label={t('actionsOn', { name })} primary={primary} entries={entries} />;
  }
  return (
    <>
      <IconButton label={t(isRunning ? 'stopOf' : 'startOf', { name })} blocked={blocked} onClick={toggle}>
        {icon}
      </IconButton>
      <Menu
        trigger={
          <IconButton label={t('actionsOn', { name })}>
            <Ellipsis size={16} />
          </IconButton>
        }
        entries={entries}
      />
    </>
  );
}
