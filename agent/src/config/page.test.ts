import { readFileSync, writeFileSync } from 'node:fs';

import { expect, test } from 'vitest';

import { OPTION_HELP, describeDefault } from './help.ts';
import { OPTIONS } from './options.ts';
import { isSetting, type OptionName } from './raw-settings.ts';

const UPDATE = 'UPDATE_GOLDEN=1 npx vitest run agent/src/config/page.test.ts';

const INTRODUCTION = `# swarmd configuration

<!-- Generated from agent/src/config. To update: ${UPDATE} -->

\`swarmd\` is the agent and container engine on each host. It reads its [settings](#settings) from \`/etc/skep/swarmd.yaml\`, if that file exists:

\`\`\`yaml
advertise-addr: 10.0.0.5
label:
  - zone=a
  - disk=ssd
docker-socket: auto
\`\`\`

## Check and apply a change

\`\`\`sh
swarmd --check-config     # list all errors, or print each setting and its source
systemctl restart skep    # apply the change; containers keep running
\`\`\`

\`--check-config\` exits with code 0 if the settings are valid, and 2 if they are not. It does not print passwords.
\`swarmd\` also exits with code 2 if it is started with invalid settings, and systemd then does not restart it.

## File, flags and environment

Each setting is both a key in the file and a flag: \`log-level: debug\` is \`--log-level debug\`. For a list, repeat the flag.
\`swarmd\` uses the first value that it finds, in this order:

1. The flag. A list given as flags replaces the list in the file.
2. The configuration file. \`--config FILE\` selects another file, and \`--config /dev/null\` reads none.
3. The environment, for the proxy settings only: \`HTTP_PROXY\`, \`HTTPS_PROXY\` and \`NO_PROXY\`, or their lower-case forms.
4. The default.

A key without a value has its default. \`""\` is an empty string: \`https-proxy: ""\` disables the proxy, even if the environment sets one.`;

const UNITS = `## systemd units

| Unit | Purpose |
| --- | --- |
| \`skep.service\` | Runs \`swarmd\`. \`systemctl status skep\` shows its state and what it is waiting for. \`journalctl -u skep\` shows its log. |
| \`skep.socket\` | Holds \`/run/skep/docker.sock\` and \`/run/skep/skep.sock\` open, so clients that connect while \`swarmd\` restarts wait for it. |
| \`skep-manager.service\` | Runs the manager and its PostgreSQL server as an unprivileged user. \`swarmd\` starts and stops this unit. Do not enable it. |
| \`skep.slice\` | Contains both services, and gives them [priority over containers](../operations/nodes.md#priority-over-containers). |

- Stopping, restarting or killing \`skep.service\` does not stop containers or the manager.
- A client that connects to a socket starts \`swarmd\` again. To prevent that, run \`systemctl stop skep.socket skep.service\`.
- When the host shuts down or reboots, \`swarmd\` stops each container with its stop signal and grace period, and the host waits for them.
  After the next boot, restart policies and the cluster start the workloads again.
- These units require the default \`run-root\`.
- If you change \`manager-user\`, set \`User=\` to the same user with \`systemctl edit skep-manager\`.

### Manager restart after an upgrade

After an upgrade, the new \`swarmd\` also restarts the manager. A single manager restarts immediately. Multiple managers restart one at a time,
each only while all others are reachable. During a [\`swarm upgrade\`](../operations/upgrade.md), a manager restarts when the upgrade reaches its node.
Until then, \`swarm node ls\` shows both versions, and \`systemctl status skep\` shows what the restart is waiting for.

With [autolock](../security.md#autolock) enabled, restart each manager yourself: run \`systemctl restart skep-manager\`, then \`swarm unlock\`.`;

/** The pages that explain a setting in detail. */
const LINKS: Readonly<Partial<Record<OptionName, string>>> = {
  'advertise-addr': '[Address changes](../node-addresses.md#address-changes)',
  'database-url': '[History database](../operations/history.md)',
  'socket-group': '[The local socket](../security.md#the-local-socket)',
  'insecure-registry': '[Insecure registries](../registries.md#private-cas-and-insecure-registries)',
  'registry-mirror': '[Mirrors](../registries.md#mirrors)',
  'plugin-dir': '[Volume plugins](../volume-plugins.md#discovery)',
  'https-proxy': '[HTTP proxies](../containers.md#http-proxies)',
  'log-driver': '[Log drivers](../operations/log-drivers.md#node-defaults)',
  'image-gc': '[Garbage collection](../images.md#garbage-collection)',
  'image-gc-age': '[Garbage collection](../images.md#garbage-collection)',
  'build-cache-size': '[Build cache](../builds.md#build-cache)',
  'wireguard-port': '[Encrypted networks](../encrypted-networks.md)',
  'image-port': '[Image port and bandwidth](../images.md#image-port-and-bandwidth)',
  'userns-remap': '[User namespaces](../containers.md#user-namespaces---userns-remap)',
  'upgrade-command': '[Upgrade](../operations/upgrade.md)',
};

function rowOf(name: OptionName): string {
  const { value, description } = OPTION_HELP[name];
  const format = value === undefined ? 'boolean' : `\`${value.replaceAll('|', '` or `')}\``;
  const link = LINKS[name];
  const cells = [
    `\`${name}\``,
    'multiple' in OPTIONS[name] ? `list of ${format}` : format,
    describeDefault(name) ?? (value === undefined ? '`false`' : 'not set'),
    link === undefined ? `${description}.` : `${description}. See ${link}.`,
  ];
  return `| ${cells.join(' | ')} |`;
}

function renderPage(): string {
  const table = [
    '| Setting | Type | Default | Description |',
    '| --- | --- | --- | --- |',
    ...Object.keys(OPTIONS).filter(isSetting).map(rowOf),
  ];
  const packaged = 'The configuration file in the Debian package and the tarball sets `docker-socket: auto`.';
  return `${[INTRODUCTION, '## Settings', table.join('\n'), packaged, UNITS].join('\n\n')}\n`;
}

test('docs/reference/swarmd.md matches the settings', () => {
  const path = new URL('../../../docs/reference/swarmd.md', import.meta.url);
  if (process.env['UPDATE_GOLDEN'] === '1') {
    writeFileSync(path, renderPage());
  }
  expect(readFileSync(path, 'utf8'), `run ${UPDATE}`).toBe(renderPage());
});
