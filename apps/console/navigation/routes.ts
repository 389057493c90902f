type Query = Readonly<Record<string, string | undefined>>;

function url(path: string, query: Query = {}): string {
  const search = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) {
    if (value !== undefined && value !== '') {
      search.set(key, value);
    }
  }
  const text = search.toString();
  return text === '' ? path : `${path}?${text}`;
}

/** Folded parts of the form of a service. */
export type FormPart = 'resources' | 'storage' | 'placement' | 'health' | 'command';

/** The only place where the console's addresses are made. Pages are static; what they show is in the query. */
export const routes = {
  overview: () => url('/'),
  login: (query: { readonly next?: string } = {}) => url('/login', query),
  setup: () => url('/setup'),
  map: (query: { readonly q?: string } = {}) => url('/map', query),
  /** Names with commas between them; nothing chosen: the page asks for it. */
  logs: (query: { readonly services?: string; readonly stacks?: string; readonly nodes?: string } = {}) =>
    url('/logs', query),
  welcome: () => url('/welcome'),
  services: (query: { readonly q?: string } = {}) => url('/services', query),
  service: (query: { readonly name: string; readonly tab?: string }) => url('/service', query),
  deploy: () => url('/deploy'),
  /** With a part of the form: opens it there; with values: they are filled in. */
  editService: ({
    name,
    ...rest
  }: {
    readonly name: string;
    readonly part?: FormPart;
    readonly cpuReserved?: string;
    readonly cpuLimit?: string;
    readonly memoryReserved?: string;
    readonly memoryLimit?: string;
  }) => url('/deploy', { service: name, ...rest }),
  task: (query: { readonly id: string; readonly tab?: string }) => url('/task', query),
  stacks: () => url('/stacks'),
  stack: (query: { readonly name: string; readonly tab?: string }) => url('/stack', query),
  /** With the name of a stack: its text, or with `running` one that makes what runs now. */
  newStack: (
    query: {
      readonly from?: string;
      readonly text?: 'running';
      readonly way?: 'git' | 'template';
      readonly template?: string;
    } = {},
  ) => url('/stacks/new', query),
  nodes: () => url('/nodes'),
  /** With the id, because a host that left and joined again is two nodes of one name. */
  node: (query: { readonly name: string; readonly id: string; readonly tab?: string }) => url('/node', query),
  addNode: () => url('/nodes/add'),
  containers: (query: { readonly q?: string } = {}) => url('/containers', query),
  /** `node` is an id or a name: a container and a volume are known on their node alone. */
  container: (query: { readonly id: string; readonly node: string; readonly tab?: string }) =>
    url('/container', query),
  images: (query: { readonly q?: string } = {}) => url('/images', query),
  volumes: (query: { readonly q?: string } = {}) => url('/volumes', query),
  /** Without `node`: all copies of that name. */
  volume: (query: { readonly name: string; readonly node?: string; readonly path?: string }) =>
    url('/volume', query),
  recovery: (query: { readonly node?: string | undefined } = {}) => url('/volumes/recovery', query),
  networks: () => url('/networks'),
  network: (query: { readonly name: string }) => url('/network', query),
  secrets: () => url('/secrets'),
  configs: () => url('/configs'),
  events: (query: { readonly q?: string } = {}) => url('/events', query),
  audit: () => url('/audit'),
  users: () => url('/access/users'),
  roles: () => url('/access/roles'),
  tokens: () => url('/access/tokens'),
  cluster: () => url('/settings/cluster'),
  managers: () => url('/settings/managers'),
  /** With a registry: opens the dialog that logs in there. */
  registries: (query: { readonly login?: string } = {}) => url('/settings/registries', query),
  backups: () => url('/settings/backups'),
  notifications: () => url('/settings/notifications'),
  upgrade: () => url('/settings/upgrade'),
  me: () => url('/me'),
} as const;
