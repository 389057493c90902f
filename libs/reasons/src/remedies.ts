/** A part of a message: text, or a link to the page of the console that does what a CLI command does. */
export type MessagePart =
  | string
  | { readonly label: string; readonly href: string; readonly command: string };

/** `{}` is a placeholder for the command's object name. Without a name, the link opens `list`. */
interface Destination {
  readonly href: string;
  readonly label: string;
  readonly list?: Destination;
}

const page = (href: string, label: string): Destination => ({ href, label });
const stack = (tab: string, label: string): Destination => ({
  href: `/stack?name={}&tab=${tab}`,
  label: `Stack {}${label}`,
  list: page('/', `Applications${label}`),
});
const named = (kind: 'Service' | 'Volume' | 'Node' | 'Project', action = ''): Destination => {
  const suffix = action === '' ? '' : ` › ${action}`;
  const path = `/${kind.toLowerCase()}`;
  return {
    href: `${path}?name={}`,
    label: `${kind} {}${suffix}`,
    list: page(`${path}s`, `${kind}s${suffix}`),
  };
};
const setting = (name: string): Destination => page('/settings/cluster', `Cluster settings › ${name}`);

/** By the first words of a command. The longest match wins. */
const DESTINATIONS: Readonly<Record<string, Destination>> = {
  audit: page('/audit', 'Audit log'),
  backup: page('/settings/backups', 'Backups'),
  'backup restore-images': page('/volumes/recovery', 'Recovery › Restore images'),
  builds: page('/', 'Applications › Git › Builds'),
  'builds ls --stack': stack('git', ' › Builds'),
  ca: setting('Certificate authority'),
  certificate: page('/domains?tab=certificates', 'Domains › Certificates'),
  config: page('/configs', 'Configs'),
  docker: page('/access/docker', 'Docker clients'),
  doctor: page('/health', 'Health'),
  'floating-ip': page('/domains?tab=proxy', 'Domains › Floating IP'),
  heartbeat: page('/settings/notifications', 'Notifications › Heartbeat'),
  'image push': page('/images', 'Images'),
  'join-token': page('/nodes/add', 'Add node'),
  network: page('/networks', 'Networks'),
  'node demote': named('Node', 'Demote'),
  'node drain': named('Node', 'Drain'),
  'node failover': named('Node', 'Mark as powered off'),
  'node promote': named('Node', 'Promote'),
  'node rm': named('Node', 'Remove'),
  'node update': page('/nodes', 'Nodes › Labels'),
  notification: page('/settings/notifications', 'Notifications'),
  preview: page('/', 'Applications › Previews'),
  'preview ls': stack('git', ' › Previews'),
  project: page('/projects', 'Projects'),
  proxy: page('/domains?tab=proxy', 'Domains › Proxy'),
  rebalance: page('/nodes', 'Nodes › Rebalance'),
  recover: page('/volumes/recovery', 'Recovery'),
  'recover --finish': page('/volumes/recovery', 'Recovery › Resume backups'),
  registry: page('/settings/registries', 'Registries'),
  'schedule cancel': named('Service', 'Schedule'),
  'schedule history': named('Service', 'Schedule'),
  secret: page('/secrets', 'Secrets'),
  'service autoscale set': { ...named('Service', 'Scaling'), href: '/service?name={}&tab=scaling' },
  'service promote': named('Service', 'Promote'),
  'service ps': named('Service'),
  'service rm': named('Service', 'Remove'),
  'service scale': named('Service', 'Scale'),
  'service webhook create': named('Service', 'Webhook'),
  'service webhook rotate': named('Service', 'Webhook'),
  silence: page('/settings/notifications', 'Notifications › Silences'),
  sso: page('/access/sso', 'Single sign-on'),
  'stack backup': stack('backups', ' › Back up now'),
  'stack deploy': page('/stacks/new', 'New stack'),
  'stack git': stack('git', ' › Git'),
  'stack history': stack('revisions', ' › Revisions'),
  'stack ls': page('/', 'Applications'),
  'stack restore': stack('backups', ' › Backups'),
  'stack rollback': stack('revisions', ' › Roll back'),
  'stack start': stack('overview', ' › Start'),
  'stack unquarantine': stack('overview', ' › Lift quarantine'),
  template: page('/stacks/new?way=template', 'New stack › Templates'),
  update: page('/settings/cluster', 'Cluster settings'),
  'update --autolock': setting('Autolock'),
  'update --default-addr-pool': setting('Address pools'),
  'update --deployer-permissions': page('/access/roles', 'Roles › Host permissions'),
  'update --log-retention': setting('Logs'),
  'update --port-takeover-delay': setting('Reserved ports'),
  'update --require-second-factor': setting('Second factor'),
  'update --reserved-ports': setting('Reserved ports'),
  'update --volume-failover': setting('Volume failover'),
  upgrade: page('/settings/upgrade', 'Upgrade'),
  user: page('/access/users', 'Users'),
  vault: page('/secrets?tab=sources', 'Secrets › Sources'),
  'volume forget': named('Volume', 'Forget'),
  'volume inspect': named('Volume'),
  'volume move': named('Volume', 'Move'),
  'volume promote': named('Volume', 'Promote'),
  'volume restore': named('Volume', 'Restore'),
  'volume rm': named('Volume', 'Remove'),
  'volume standbys': named('Volume'),
  'volume transfers': page('/volumes', 'Volumes › Transfers'),
  'volume use': named('Volume', 'Use this copy'),
};

/** Flags that are buttons in the console. A flag that is a field of the open form gets the label of that field. */
const BUTTONS: Readonly<Record<string, string>> = {
  '--accept-loss': '“Promote”',
  '--cancel': '“Cancel”',
  '--empty': '“Start empty”',
  '--project': 'the project switcher',
};

/** A command in quotes, in parentheses, or after a colon at the end of a sentence. */
const COMMAND = /(?:\b([Rr]un) )?["`](swarm [^"`]+)["`]|(?<=\()(swarm [^)]+)(?=\))|(?<=: )(swarm [^;\n]+)/g;

function linkOf(command: string): Exclude<MessagePart, string> | undefined {
  const [, project, rest = ''] = /^swarm (?:--project (\S+) )?(.*)/s.exec(command) ?? [];
  const words = rest.split(/[ =]/);
  const length = [3, 2, 1].find((count) => Object.hasOwn(DESTINATIONS, words.slice(0, count).join(' ')));
  const found = DESTINATIONS[words.slice(0, length ?? 0).join(' ')];
  if (found === undefined) {
    return undefined;
  }
  // Words in capitals are placeholders.
  const name = words.slice(length).find((word) => !/^(?:--|[A-Z]+$)/.test(word));
  const { href, label } = name === undefined ? (found.list ?? found) : found;
  const scope = project === undefined ? '' : `${href.includes('?') ? '&' : '?'}project=${project}`;
  return {
    command,
    href: href.replace('{}', encodeURIComponent(name ?? '')) + scope,
    label: label.replace('{}', () => name ?? ''),
  };
}

function withButtons(text: string): string {
  return text.replaceAll(/(\bpass )?(?<=\s)(--[a-z-]+)/g, (all, verb: string | undefined, flag: string) => {
    const button = BUTTONS[flag];
    return button === undefined ? all : `${verb === undefined ? '' : 'use '}${button}`;
  });
}

/**
 * Replaces the CLI commands that a manager's message recommends with links into the console. Commands that must run on
 * a host, such as `swarm leave`, stay as they are.
 */
export function consoleRemedies(message: string): MessagePart[] {
  const parts: MessagePart[] = [];
  let end = 0;
  for (const match of message.matchAll(COMMAND)) {
    const [all, verb, ...commands] = match;
    const link = linkOf(commands.join(''));
    const use = verb === undefined ? '' : verb === 'Run' ? 'Use ' : 'use ';
    parts.push(withButtons(message.slice(end, match.index)), ...(link === undefined ? [all] : [use, link]));
    end = match.index + all.length;
  }
  return [...parts, withButtons(message.slice(end))].filter((part) => part !== '');
}
