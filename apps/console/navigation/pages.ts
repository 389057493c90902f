import {
  Activity,
  Boxes,
  Database,
  Globe,
  KeyRound,
  Logs,
  Server,
  SlidersHorizontal,
  type LucideIcon,
} from 'lucide-react';

import type { Permission } from '@skep/contract';

export const SIDEBAR_GROUPS = ['project', 'cluster'] as const;

export interface Section {
  readonly group: (typeof SIDEBAR_GROUPS)[number];
  readonly icon: LucideIcon;
  /** The sidebar shows the section to users with one of these. Its pages stay in the command palette. */
  readonly permissions?: readonly Permission[];
}

/** The entries of the sidebar. Each opens the first of its pages that the user may see, and shows the others as tabs. */
export const SECTIONS = {
  applications: { group: 'project', icon: Boxes },
  domains: { group: 'project', icon: Globe },
  logs: { group: 'project', icon: Logs },
  resources: { group: 'project', icon: Database },
  monitoring: { group: 'project', icon: Activity },
  infrastructure: { group: 'cluster', icon: Server, permissions: ['node.read'] },
  access: { group: 'cluster', icon: KeyRound, permissions: ['user.read', 'project.write', 'audit.read'] },
  settings: { group: 'cluster', icon: SlidersHorizontal },
} as const satisfies Record<string, Section>;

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
  readonly section?: keyof typeof SECTIONS;
  /** The list page to which this one belongs. */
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
    query: FILTER,
    label: 'shell.sections.applications',
    section: 'applications',
    shortcut: 'g o',
  },
  stack: { path: '/stack', names: ['name'], query: query<StackQuery>(), parent: 'overview' },
  newStack: { path: '/stacks/new', names: ['from'], query: query<NewStackQuery>(), parent: 'overview' },
  services: {
    path: '/services',
    query: FILTER,
    label: 'shell.entries.services',
    section: 'applications',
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
    section: 'domains',
    permission: 'service.read',
  },
  logs: {
    path: '/logs',
    names: ['services', 'stacks'],
    // Comma-separated names.
    query: query<{ services?: string; stacks?: string; nodes?: string }>(),
    label: 'shell.entries.logs',
    section: 'logs',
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
  secrets: {
    path: '/secrets',
    query: query<{ readonly tab?: string }>(),
    label: 'shell.entries.secrets',
    section: 'resources',
    shortcut: 'g c',
  },
  configs: { path: '/configs', parent: 'secrets' },
  volumes: {
    path: '/volumes',
    query: FILTER,
    label: 'shell.entries.volumes',
    section: 'resources',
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
  backups: {
    path: '/settings/backups',
    label: 'shell.entries.backups',
    section: 'resources',
    permission: 'cluster.read',
  },
  networks: {
    path: '/networks',
    label: 'shell.entries.networks',
    section: 'resources',
  },
  network: { path: '/network', names: ['name'], query: query<{ name: string }>(), parent: 'networks' },
  health: {
    path: '/health',
    query: FILTER,
    label: 'health.title',
    section: 'monitoring',
    permission: 'cluster.read',
  },
  events: {
    path: '/events',
    query: FILTER,
    label: 'shell.entries.events',
    section: 'monitoring',
    shortcut: 'g e',
  },
  usage: {
    path: '/usage',
    query: query<{ readonly range?: string }>(),
    label: 'shell.entries.usage',
    section: 'monitoring',
    permission: 'cluster.read',
  },
  notifications: {
    path: '/settings/notifications',
    projects: 'none',
    label: 'shell.entries.notifications',
    section: 'monitoring',
    permission: 'cluster.read',
  },
  nodes: {
    path: '/nodes',
    projects: 'all',
    label: 'shell.entries.nodes',
    section: 'infrastructure',
    permission: 'node.read',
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
  map: {
    path: '/map',
    projects: 'all',
    query: FILTER,
    label: 'shell.entries.map',
    section: 'infrastructure',
    permission: 'task.read',
    shortcut: 'g m',
  },
  containers: {
    path: '/containers',
    projects: 'all',
    query: FILTER,
    label: 'shell.entries.containers',
    section: 'infrastructure',
    permission: 'node.read',
  },
  // `node` is an id or a name.
  container: {
    path: '/container',
    projects: 'all',
    query: query<{ id: string; node: string; tab?: string }>(),
    parent: 'containers',
  },
  images: {
    path: '/images',
    projects: 'all',
    query: FILTER,
    label: 'shell.entries.images',
    section: 'infrastructure',
    permission: 'node.read',
  },
  registries: {
    path: '/settings/registries',
    projects: 'none',
    // Opens the login dialog for that registry.
    query: query<{ login?: string }>(),
    label: 'shell.entries.registries',
    section: 'infrastructure',
    permission: 'cluster.read',
  },
  users: {
    path: '/access/users',
    label: 'access.parts.users',
    section: 'access',
    permission: 'user.read',
    projects: 'none',
  },
  projects: {
    path: '/projects',
    label: 'projects.title',
    section: 'access',
    projects: 'none',
  },
  project: { path: '/project', query: query<{ name: string }>(), parent: 'projects', projects: 'none' },
  roles: { path: '/access/roles', label: 'access.parts.roles', section: 'access', projects: 'none' },
  tokens: { path: '/access/tokens', label: 'access.parts.tokens', section: 'access', projects: 'none' },
  dockerClients: {
    path: '/access/docker',
    label: 'access.parts.docker',
    section: 'access',
    projects: 'none',
  },
  sso: {
    path: '/access/sso',
    label: 'sso.title',
    section: 'access',
    permission: 'user.read',
    projects: 'none',
  },
  audit: {
    path: '/audit',
    label: 'shell.entries.audit',
    section: 'access',
    permission: 'audit.read',
  },
  cluster: {
    path: '/settings/cluster',
    label: 'settings.parts.cluster',
    section: 'settings',
    projects: 'none',
    permission: 'cluster.read',
  },
  managers: {
    path: '/settings/managers',
    label: 'settings.parts.managers',
    section: 'settings',
    projects: 'none',
    permission: 'cluster.read',
  },
  upgrade: {
    path: '/settings/upgrade',
    label: 'settings.parts.upgrade',
    section: 'settings',
    projects: 'none',
    permission: 'cluster.read',
  },
  me: { path: '/me', projects: 'none', label: 'shell.settings', shortcut: 'g ,' },
  login: { path: '/login', query: query<{ next?: string }>(), isPublic: true },
  ssoCallback: { path: '/login/sso', isPublic: true },
  cliLogin: { path: '/login/cli', isPublic: true },
  setup: { path: '/setup', isPublic: true },
  welcome: { path: '/welcome', isPublic: true },
} as const satisfies Record<string, PageDefinition>;

export type PageName = keyof typeof PAGES;
export type SectionName = keyof typeof SECTIONS;

/** The message keys in the table. Translating one type-checks them all. */
export type Label = Extract<(typeof PAGES)[PageName], { label: string }>['label'];

export interface PageEntry extends PageDefinition {
  readonly name: PageName;
  readonly label?: Label;
  readonly parent?: PageName;
}

export const PAGE_LIST: readonly PageEntry[] = (Object.keys(PAGES) as PageName[]).map((name) => ({
  name,
  ...PAGES[name],
}));
