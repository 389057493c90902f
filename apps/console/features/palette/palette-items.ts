'use client';

import { usePathname, useRouter, useSearchParams } from 'next/navigation';
import { useCallback, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { ALL_PROJECTS } from '@skep/model/project-names';
import { rollbackTarget } from '@skep/model/service-revisions';
import type { ViewState } from '@skep/reasons';

import { useProjectSelection } from '../../api/project.ts';
import { useNodeState } from '../../components/cluster/node-badge.tsx';
import { useRows, useSummaries } from '../../live/live.tsx';
import { nodeName } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { visiblePages } from '../../navigation/sidebar.ts';
import { setPreferences, usePreferences } from '../../ui/browser/preferences.ts';
import { useBlocked, useForbidden } from '../session/blocked.ts';
import { useMe, useProjects } from '../session/session.tsx';
import { useSwitchProject } from '../session/use-projects.ts';
import type { PaletteCommand } from './command-dialog.tsx';
import type { Category } from './palette-query.ts';
import { recentChoices, recentFirst } from './recent-choices.ts';
import { useDrafts } from './use-drafts.ts';

export interface PaletteItem {
  readonly key: string;
  readonly label: string;
  readonly category: Category;
  readonly state?: ViewState;
  readonly shortcut?: string | undefined;
  /** Reason why the item is disabled. */
  readonly blocked?: string | undefined;
  /** Whether the item concerns the service or node of the current page. */
  readonly isHere?: boolean;
  /** Whether the item navigates to a page, which then takes the focus. */
  readonly isPage?: boolean;
  readonly run: () => void;
}

type LinkItem = Omit<PaletteItem, 'isPage' | 'run'>;

function useOpen(): (item: LinkItem, href: string) => PaletteItem {
  const router = useRouter();
  return useCallback(
    (item: LinkItem, href: string): PaletteItem => ({
      ...item,
      isPage: true,
      run: () => {
        router.push(href);
      },
    }),
    [router],
  );
}

/** Returns the pages that the user may open. */
function usePages(): readonly PaletteItem[] {
  const t = useTranslations();
  const open = useOpen();
  const permissions = useMe()?.permissions;
  return useMemo(
    () =>
      visiblePages(permissions ?? []).map(({ name, label, path, section, shortcut }) => {
        const category = section === 'settings' || name === 'me' ? 'setting' : 'page';
        return open({ key: name, label: t(label), category, shortcut }, path);
      }),
    [t, open, permissions],
  );
}

/** Returns the saved drafts, then the actions that create something. */
function useCreateActions(): readonly PaletteItem[] {
  const t = useTranslations('palette');
  const open = useOpen();
  const drafts = useDrafts();
  const noService = useForbidden('service.write');
  const noStack = useForbidden('stack.write');
  const noToken = useForbidden('joinToken.read');
  return useMemo(() => {
    const action = (key: string, label: string, href: string, blocked?: string) =>
      open({ key, label, category: 'action', blocked }, href);
    return [
      ...drafts.map(({ key, kind, name, href }) =>
        action(`draft ${key}`, name === undefined ? t(`draftNew.${kind}`) : t('draft', { name }), href),
      ),
      action('deploy', t('deployService'), routes.deploy(), noService),
      action('stack', t('deployStack'), routes.newStack(), noStack),
      action('join', t('addNode'), routes.addNode(), noToken),
    ];
  }, [t, open, drafts, noService, noStack, noToken]);
}

function useResources(): readonly PaletteItem[] {
  const open = useOpen();
  const stateOf = useNodeState();
  const services = useSummaries();
  const stacks = useRows('stacks');
  const nodes = useRows('nodes');
  return useMemo(
    () => [
      ...services.map(({ service: { id, spec }, summary }) =>
        open(
          { key: `service ${id}`, label: spec.name, category: 'service', state: summary.state },
          routes.service({ name: spec.name }),
        ),
      ),
      ...stacks.map(({ id, name }) =>
        open({ key: `stack ${id}`, label: name, category: 'stack' }, routes.stack({ name })),
      ),
      ...nodes.map((node) =>
        open(
          { key: `node ${node.id}`, label: nodeName(node), category: 'node', state: stateOf(node) },
          routes.node({ name: nodeName(node), id: node.id }),
        ),
      ),
    ],
    [open, services, stacks, nodes, stateOf],
  );
}

type CommandHandler = (command: PaletteCommand) => void;

/** Returns the actions for each service. They are recomputed when a service changes, not when a task does. */
function useServiceActions(onCommand: CommandHandler): readonly PaletteItem[] {
  const t = useTranslations('palette');
  const s = useTranslations('services');
  const open = useOpen();
  const services = useRows('services');
  const blocked = useBlocked('service.operate');
  const pathname = usePathname();
  const name = useSearchParams().get('name');
  const currentName = pathname === '/service' ? name : undefined;
  return useMemo<readonly PaletteItem[]>(
    () =>
      services.flatMap((service) => {
        const { id, spec } = service;
        const common = { category: 'action', isHere: spec.name === currentName } as const;
        const scaleBlocked = spec.mode.type === 'replicated' ? blocked : s('notScalable');
        const rollbackBlocked = rollbackTarget(service) === undefined ? s('rollbackNone') : blocked;
        return [
          open(
            { ...common, key: `logs ${id}`, label: t('logs', { name: spec.name }) },
            routes.service({ name: spec.name, tab: 'logs' }),
          ),
          {
            ...common,
            key: `scale ${id}`,
            label: t('scale', { name: spec.name }),
            shortcut: '+',
            blocked: scaleBlocked,
            run: () => onCommand({ verb: 'scale', service }),
          },
          {
            ...common,
            key: `restart ${id}`,
            label: t('restart', { name: spec.name }),
            shortcut: 'r',
            blocked,
            run: () => onCommand({ verb: 'restart', service }),
          },
          {
            ...common,
            key: `rollback ${id}`,
            label: t('rollback', { name: spec.name }),
            shortcut: 'b',
            blocked: rollbackBlocked,
            run: () => onCommand({ verb: 'rollback', service }),
          },
        ];
      }),
    [t, s, open, services, blocked, currentName, onCommand],
  );
}

function useNodeActions(onCommand: CommandHandler): readonly PaletteItem[] {
  const t = useTranslations('palette');
  const nodes = useRows('nodes');
  const blocked = useBlocked('node.operate');
  const pathname = usePathname();
  const name = useSearchParams().get('name');
  const currentName = pathname === '/node' ? name : undefined;
  const router = useRouter();
  const { scope } = useProjectSelection();
  const hasOtherProjects = useProjects().length > 1 && scope !== ALL_PROJECTS;
  return useMemo<readonly PaletteItem[]>(
    () =>
      nodes.map((node) => {
        const verb = node.spec.availability === 'active' ? 'drain' : 'active';
        // The node's page has the tasks of all of the user's projects, which the impact of a drain must cover.
        const isPage = verb === 'drain' && hasOtherProjects;
        return {
          key: `${verb} ${node.id}`,
          label: t(verb === 'drain' ? 'drain' : 'activate', { name: nodeName(node) }),
          category: 'action',
          blocked,
          isHere: nodeName(node) === currentName,
          isPage,
          run: () =>
            isPage
              ? router.push(routes.node({ name: nodeName(node), id: node.id, dialog: verb }))
              : onCommand({ verb, node }),
        };
      }),
    [t, nodes, blocked, currentName, hasOtherProjects, router, onCommand],
  );
}

/** Returns the actions that select another project. */
function useProjectActions(): readonly PaletteItem[] {
  const t = useTranslations('projects');
  const projects = useProjects();
  const { selected } = useProjectSelection();
  const switchTo = useSwitchProject();
  return useMemo(
    () =>
      [...projects.map(({ name }) => name), ...(projects.length > 1 ? [ALL_PROJECTS] : [])]
        .filter((name) => name !== selected)
        .map((name) => ({
          key: `project ${name}`,
          label: name === ALL_PROJECTS ? t('showAll') : t('switchTo', { name }),
          category: 'action',
          isPage: true,
          run: () => switchTo(name),
        })),
    [t, projects, selected, switchTo],
  );
}

/** Returns the actions that concern the console itself. */
function useConsoleActions(onCommand: CommandHandler): readonly PaletteItem[] {
  const shell = useTranslations('shell');
  const me = useTranslations('me');
  const { theme } = usePreferences();
  return useMemo<readonly PaletteItem[]>(() => {
    const other = theme === 'dark' ? 'light' : 'dark';
    return [
      {
        key: 'theme',
        label: shell('switchTheme', { theme: shell(`themes.${other}`) }),
        category: 'action',
        run: () => {
          setPreferences({ theme: other });
        },
      },
      {
        key: 'keys',
        label: me('keys.keysHere'),
        category: 'action',
        shortcut: '?',
        run: () => onCommand('keys'),
      },
    ];
  }, [shell, me, theme, onCommand]);
}

/** Returns all palette items in their order for an empty query. */
export function usePaletteItems(onCommand: CommandHandler): readonly PaletteItem[] {
  const pages = usePages();
  const createActions = useCreateActions();
  const resources = useResources();
  const forServices = useServiceActions(onCommand);
  const forNodes = useNodeActions(onCommand);
  const consoleActions = useConsoleActions(onCommand);
  const projects = useProjectActions();
  const [recent] = useState(recentChoices);
  return useMemo(() => {
    const actions = [...forServices, ...forNodes];
    const elsewhere = actions.filter(({ isHere }) => isHere !== true);
    return [
      ...actions.filter(({ isHere }) => isHere === true),
      ...recentFirst(
        [...createActions, ...pages, ...consoleActions, ...projects, ...resources, ...elsewhere],
        recent,
      ),
    ];
  }, [pages, createActions, resources, forServices, forNodes, consoleActions, projects, recent]);
}
