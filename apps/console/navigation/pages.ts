import {
  BellRing,
  Box,
  Boxes,
  ChartLine,
  CircleGauge,
  Cpu,
  DatabaseBackup,
  Disc3,
  FileLock2,
  FolderKanban,
  Globe,
  HardDrive,
  HeartPulse,
  KeyRound,
  Layers,
  LayoutGrid,
  Logs,
  Network,
  ScrollText,
  ShieldCheck,
  SlidersHorizontal,
  Warehouse,
  type LucideIcon,
} from 'lucide-react';

import type { Permission } from '@skep/contract';

export const SIDEBAR_GROUPS = ['run', 'cluster', 'data', 'monitoring', 'control'] as const;

interface SidebarPosition {
  readonly group: (typeof SIDEBAR_GROUPS)[number];
  readonly icon: LucideIcon;
}

interface SectionDefinition {
  readonly label: string;
  readonly sidebar: SidebarPosition;
  readonly permission?: Permission;
  /** The page to open for a user who may not see the first one. */
  readonly fallback?: string;
}

/** A section shows its pages as tabs and has one sidebar entry, after those of the pages. They need no project. */
export const SECTIONS = {
  access: {
    label: 'shell.entries.access',
    sidebar: { group: 'control', icon: KeyRound },
    fallback: 'tokens',
  },
  settings: {
    label: 'shell.entries.settings',
    sidebar: { group: 'control', icon: SlidersHorizontal },
    permission: 'cluster.read',
  },
} as const satisfies Record<string, SectionDefinition>;

/** Carries the type of a page's query parameters. It is empty at run time. */
export interface QueryType<Q> {
  readonly shape?: Q;
}

function query<Q>(): QueryType<Q> {
  return {};
}

interface PageDefinition {
  readonly path: string;
  /** Declares the type of the query parameters. Pages are static, so the query identifies what they show. */
  readonly query?: QueryType<object>;
  /** Message key. A page with a label is listed in the command palette. */
  readonly label?: string;
  readonly sidebar?: SidebarPosition;
  readonly section?: keyof typeof SECTIONS;
  /** The page whose sidebar entry is highlighted while this one is open. */
  readonly parent?: string;
  /** Hides the page from the sidebar and the palette for users without this permission. */
  readonly permission?: Permission;
  readonly shortcut?: string;
  /**
   * By default, a page shows the selected project. `all`: it is about nodes, so it shows all of the user's projects.
   * `none`: it works without a project.
   */
  readonly projects?: 'all' | 'none';
  /** The query parameters that have the qualified name of an object. The page opens in the project of that object. */
  readonly names?: readonly string[];
  /** The page is for users who are not signed in. */
  readonly isPublic?: true;
}

/** The collapsible sections of the service form. */
export type FormPart = 'resources' | 'storage' | 'placement' | 'health' | 'command';

/** With `service`, the form edits that service. `part` expands a section, and the other values prefill fields. */
interface DeployQuery {
  readonly service?: string;
  readonly part?: FormPart;
  readonly cpuReserved?: string;
  readonly cpuLimit?: string;
  readonly memoryReserved?: string;
  readonly memoryLimit?: string;
}

/** With `from`, the editor opens the compose file of that stack, or with `running` an export of its current state. */
interface NewStackQuery {
  readonly from?: string;
  readonly text?: 'running';
  readonly way?: 'git' | 'template';
  readonly template?: string;
  readonly view?: 'repositories';
}

const FILTER = query<{ readonly q?: string }>();
type NameQuery = Readonly<{ name: string; tab?: string; deployment?: string }>;
/** A name of the default project has no prefix that would select the project. */
type StackQuery = NameQuery & { readonly project?: string };
const BY_NAME = query<NameQuery>();

/**
 * Every page of the console, in display order. The routes, the sidebar, the tabs of the sections, the command palette,
 * the shortcuts and the accessibility scan are derived from this table.
 */
export const PAGES = {
  overview: {
    path: '/',
    label: 'shell.entries.overview',
    sidebar: { group: 'run', icon: CircleGauge },
    shortcut: 'g o',
  },
  map: {
    path: '/map',
    projects: 'all',
    query: FILTER,
    label: 'shell.entries.map',
    sidebar: { group: 'run', icon: LayoutGrid },
    permission: 'task.read',
    shortcut: 'g m',
  },
  stacks: {
    path: '/stacks',
    label: 'shell.entries.stacks',
    sidebar: { group: 'run', icon: Layers },
    shortcut: 'g t',
  },
  stack: { path: '/stack', names: ['name'], query: query<StackQuery>(), parent: 'stacks' },
  newStack: { path: '/stacks/new', names: ['from'], query: query<NewStackQuery>(), parent: 'stacks' },
  services: {
    path: '/services',
    query: FILTER,
    label: 'shell.entries.services',
    sidebar: { group: 'run', icon: Boxes },
    shortcut: 'g s',
  },
  service: { path: '/service', names: ['name'], query: BY_NAME, parent: 'services' },
  task: {
    path: '/task',
    names: ['service'],
    query: query<{ id: string; service?: string; slot?: string; node?: string; tab?: string }>(),
    parent: 'services',
  },
  deploy: { path: '/deploy', names: ['service'], query: query<DeployQuery>(), parent: 'services' },
  domains: {
    path: '/domains',
    query: query<{ q?: string; tab?: string }>(),
    label: 'shell.entries.domains',
    sidebar: { group: 'run', icon: Globe },
    permission: 'service.read',
  },
  health: {
    path: '/health',
    query: FILTER,
    label: 'health.title',
    sidebar: { group: 'monitoring', icon: HeartPulse },
    permission: 'cluster.read',
  },
  logs: {
    path: '/logs',
    names: ['services', 'stacks'],
    // Comma-separated names.
    query: query<{ services?: string; stacks?: string; nodes?: string }>(),
    label: 'shell.entries.logs',
    sidebar: { group: 'monitoring', icon: Logs },
    permission: 'task.logs',
    shortcut: 'g l',
  },
  // `task` shows the logs of one task, and `view=logs` those of the service or stack.
  endedTasks: {
    path: '/logs/ended',
    names: ['service', 'stack'],
    query: query<{ service?: string; stack?: string; task?: string; view?: string }>(),
    parent: 'logs',
  },
  nodes: {
    path: '/nodes',
    projects: 'all',
    label: 'shell.entries.nodes',
    sidebar: { group: 'cluster', icon: Cpu },
    shortcut: 'g n',
  },
  // A host that left and joined again is two nodes with one name, so the id is required.
  node: {
    path: '/node',
    projects: 'all',
    query: query<{ name: string; id: string; tab?: string; dialog?: 'drain' }>(),
    parent: 'nodes',
  },
  addNode: { path: '/nodes/add', projects: 'none', parent: 'nodes' },
  containers: {
    path: '/containers',
    projects: 'all',
    query: FILTER,
    label: 'shell.entries.containers',
    sidebar: { group: 'cluster', icon: Box },
    permission: 'node.read',
  },
  // `node` is an id or a name.
  container: {
    path: '/container',
    projects: 'all',
    query: query<{ id: string; node: string; tab?: string }>(),
    parent: 'containers',
  },
  networks: {
    path: '/networks',
    label: 'shell.entries.networks',
    sidebar: { group: 'cluster', icon: Network },
  },
  network: { path: '/network', names: ['name'], query: query<{ name: string }>(), parent: 'networks' },
  volumes: {
    path: '/volumes',
    query: FILTER,
    label: 'shell.entries.volumes',
    sidebar: { group: 'data', icon: HardDrive },
    permission: 'node.read',
  },
  // Without `node`, the page shows all copies of the volume.
  volume: {
    path: '/volume',
    names: ['name'],
    query: query<{ name: string; node?: string; path?: string }>(),
    parent: 'volumes',
  },
  recovery: {
    path: '/volumes/recovery',
    projects: 'all',
    query: query<{ node?: string | undefined }>(),
    parent: 'volumes',
  },
  images: {
    path: '/images',
    projects: 'all',
    query: FILTER,
    label: 'shell.entries.images',
    sidebar: { group: 'cluster', icon: Disc3 },
    permission: 'node.read',
  },
  registries: {
    path: '/settings/registries',
    projects: 'none',
    // Opens the login dialog for that registry.
    query: query<{ login?: string }>(),
    label: 'shell.entries.registries',
    sidebar: { group: 'cluster', icon: Warehouse },
    permission: 'cluster.read',
  },
  backups: {
    path: '/settings/backups',
    label: 'shell.entries.backups',
    sidebar: { group: 'data', icon: DatabaseBackup },
    permission: 'cluster.read',
  },
  secrets: {
    path: '/secrets',
    query: query<{ readonly tab?: string }>(),
    label: 'shell.entries.secrets',
    sidebar: { group: 'data', icon: FileLock2 },
    shortcut: 'g c',
  },
  configs: { path: '/configs', parent: 'secrets' },
  usage: {
    path: '/usage',
    query: query<{ readonly range?: string }>(),
    label: 'shell.entries.usage',
    sidebar: { group: 'monitoring', icon: ChartLine },
    permission: 'cluster.read',
  },
  events: {
    path: '/events',
    query: FILTER,
    label: 'shell.entries.events',
    sidebar: { group: 'monitoring', icon: ScrollText },
    shortcut: 'g e',
  },
  notifications: {
    path: '/settings/notifications',
    projects: 'none',
    label: 'shell.entries.notifications',
    sidebar: { group: 'monitoring', icon: BellRing },
    permission: 'cluster.read',
  },
  audit: {
    path: '/audit',
    label: 'shell.entries.audit',
    sidebar: { group: 'control', icon: ShieldCheck },
    permission: 'audit.read',
  },
  projects: {
    path: '/projects',
    label: 'projects.title',
    sidebar: { group: 'control', icon: FolderKanban },
    projects: 'none',
  },
  project: { path: '/project', query: query<{ name: string }>(), parent: 'projects', projects: 'none' },
  users: { path: '/access/users', label: 'access.parts.users', section: 'access', permission: 'user.read' },
  roles: { path: '/access/roles', label: 'access.parts.roles', section: 'access' },
  tokens: { path: '/access/tokens', label: 'access.parts.tokens', section: 'access' },
  dockerClients: { path: '/access/docker', label: 'access.parts.docker', section: 'access' },
  sso: { path: '/access/sso', label: 'sso.title', section: 'access', permission: 'user.read' },
  cluster: { path: '/settings/cluster', label: 'settings.parts.cluster', section: 'settings' },
  managers: { path: '/settings/managers', label: 'settings.parts.managers', section: 'settings' },
  upgrade: { path: '/settings/upgrade', label: 'settings.parts.upgrade', section: 'settings' },
  me: { path: '/me', projects: 'none', label: 'shell.settings', shortcut: 'g ,' },
  login: { path: '/login', query: query<{ next?: string }>(), isPublic: true },
  ssoCallback: { path: '/login/sso', isPublic: true },
  cliLogin: { path: '/login/cli', isPublic: true },
  setup: { path: '/setup', isPublic: true },
  welcome: { path: '/welcome', isPublic: true },
} as const satisfies Record<string, PageDefinition>;

export type PageName = keyof typeof PAGES;
export type SectionName = keyof typeof SECTIONS;

/** The message keys in the tables. Translating one type-checks them all. */
export type Label = Extract<
  (typeof PAGES)[PageName] | (typeof SECTIONS)[SectionName],
  { label: string }
>['label'];

export interface PageEntry extends PageDefinition {
  readonly name: PageName;
  readonly label?: Label;
  readonly parent?: PageName;
}

export const PAGE_LIST: readonly PageEntry[] = (Object.keys(PAGES) as PageName[]).map((name) => ({
  name,
  ...('section' in PAGES[name] ? { projects: 'none' } : {}),
  ...PAGES[name],
}));

export interface SectionEntry extends SectionDefinition {
  readonly name: SectionName;
  readonly label: Label;
  readonly fallback?: PageName;
}

export const SECTION_LIST: readonly SectionEntry[] = (Object.keys(SECTIONS) as SectionName[]).map((name) => ({
  name,
  ...SECTIONS[name],
}));
