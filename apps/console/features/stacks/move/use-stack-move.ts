'use client';

import { useRouter } from 'next/navigation';
import { useEffect, useState } from 'react';

import type { StackMoveView } from '@skep/contract';
import { projectOfName } from '@skep/model/project-names';

import { useStackOperation } from '../../../api/use-stack-operation.ts';
import { routes } from '../../../navigation/routes.ts';
import { useCan, useProjects } from '../../session/session.tsx';

export interface StackMove {
  /** Whether the user is an administrator of a cluster that has another project. */
  readonly isOffered: boolean;
  /** The latest move of the stack under this name. */
  readonly item: StackMoveView | undefined;
  /** Whether this page has started `item`, or has seen it run. */
  readonly isFollowed: boolean;
  /** The project that gets the stack, and the stack's page there. */
  readonly destination: { readonly project: string; readonly href: string };
  readonly error: unknown;
  /** Takes the response to a start or a cancellation. */
  readonly onChanged: (move: StackMoveView | undefined) => void;
}

/** Polls the move of a stack, and opens the stack in its new project when a followed move completes. */
export function useStackMove(stack: string): StackMove {
  const router = useRouter();
  const projects = useProjects();
  const isOffered = useCan('cluster.write') && projects.length > 1 && stack !== '';
  const { data, error, reload } = useStackOperation('getStackMove', isOffered ? stack : undefined);
  const [followedId, setFollowedId] = useState<string>();
  const item = data?.item;
  if (item !== undefined && item.endedAtMs === undefined && item.id !== followedId) {
    setFollowedId(item.id);
  }
  const isFollowed = item !== undefined && item.id === followedId;
  const target = item?.target ?? '';
  const project = projectOfName(target, (each) => projects.some(({ name }) => name === each));
  const href = routes.stack({ name: target, project });
  const hasArrived = isFollowed && item.phase === 'completed';
  useEffect(() => {
    if (hasArrived) {
      router.replace(href);
    }
  }, [hasArrived, href, router]);
  const onChanged = (move: StackMoveView | undefined) => {
    setFollowedId(move?.id);
    reload();
  };
  return { isOffered, item, isFollowed, destination: { project, href }, error, onChanged };
}
