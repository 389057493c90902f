// Checks that this machine can run Skep, and installs missing Debian packages. Plain JavaScript without dependencies:
// it runs on whatever Node started npm, before anything is installed.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';

/** Programs that swarmd runs, and the Debian package that provides each. */
const RUNTIME = {
  crun: 'crun',
  conmon: 'conmon',
  'tini-static': 'tini',
  nft: 'nftables',
  ip: 'iproute2',
  // The sample image is built from exactly this file.
  '/bin/busybox': 'busybox-static',
  git: 'git',
  haproxy: 'haproxy',
  wg: 'wireguard-tools',
  'wireguard-go': 'wireguard-go',
  btrfs: 'btrfs-progs',
  chattr: 'e2fsprogs',
  socat: 'socat',
  nsenter: 'util-linux',
  mount: 'mount',
  tar: 'tar',
  xz: 'xz-utils',
  bzip2: 'bzip2',
  ps: 'procps',
};

/** Additional programs for the lab and the tests. */
const LAB = { 'docker-registry': 'docker-registry', openssl: 'openssl' };
const TESTS = {
  ...LAB,
  docker: 'docker.io',
  'chromium-headless-shell': 'chromium-headless-shell',
  curl: 'curl',
  jq: 'jq',
  tcpdump: 'tcpdump',
  skopeo: 'skopeo',
  oathtool: 'oathtool',
  sqlite3: 'sqlite3',
  gpg: 'gpg',
  'gpg-agent': 'gpg-agent',
  'apt-ftparchive': 'apt-utils',
  faketime: 'faketime',
  tinyproxy: 'tinyproxy-bin',
  runc: 'runc',
  iptables: 'iptables',
  sshd: 'openssh-server',
  'systemd-socket-activate': 'systemd',
  pgbouncer: 'pgbouncer',
  rclone: 'rclone',
  xfs_io: 'xfsprogs',
  fusermount3: 'fuse3',
  pebble: 'pebble',
  keepalived: 'keepalived',
  knotd: 'knot',
  knsupdate: 'knot-dnsutils',
  // The paths of its programs contain the version.
  '/var/lib/dpkg/info/postgresql.list': 'postgresql',
  rsyslogd: 'rsyslog',
  '/var/lib/dpkg/info/rsyslog-gnutls.list': 'rsyslog-gnutls',
  '/usr/lib/python3/dist-packages/msgpack/__init__.py': 'python3-msgpack',
  promtool: 'prometheus',
  'docker-compose': 'docker-compose',
  '/usr/lib/python3/dist-packages/docker/__init__.py': 'python3-docker',
};

/** Only for `npm run test:full`. Debian 13 has no package of Lexicon: install it with pipx. */
const FULL = {
  ...TESTS,
  ethtool: 'ethtool',
  lexicon: 'lexicon',
  mmdebstrap: 'mmdebstrap',
  '/usr/lib/python3/dist-packages/boto3/__init__.py': 'python3-boto3',
};

/** Programs that build and run a virtual machine. */
const VM = {
  'qemu-system-x86_64': 'qemu-system-x86',
  mmdebstrap: 'mmdebstrap',
  mke2fs: 'e2fsprogs',
  zstd: 'zstd',
  setpriv: 'util-linux',
  tar: 'tar',
  '/usr/share/keyrings/debian-archive-keyring.gpg': 'debian-archive-keyring',
};

const PROFILES = {
  runtime: RUNTIME,
  lab: { ...RUNTIME, ...LAB },
  tests: { ...RUNTIME, ...TESTS },
  full: { ...RUNTIME, ...FULL },
  vm: VM,
  soak: { ...RUNTIME, ...FULL, ...VM },
};

/** A fatal setup problem. It is shown to the user without a stack trace. */
export class SetupError extends Error {}

/** Throws a {@link SetupError} if the machine lacks a feature that no package can provide. */
export function checkMachine() {
  if (process.platform !== 'linux') {
    throw new SetupError(`Skep requires Linux; this host runs ${process.platform}.`);
  }
  if (process.getuid() !== 0) {
    throw new SetupError(
      'Skep must run as root to create namespaces, mounts and networks: run it with sudo.',
    );
  }
  const filesystems = readFileSync('/proc/filesystems', 'utf8');
  if (!/\boverlay$/m.test(filesystems) && run('modprobe', ['overlay']).status !== 0) {
    throw new SetupError(
      'This kernel does not support overlayfs (CONFIG_OVERLAY_FS), which is required to mount container images.',
    );
  }
  if (!existsSync('/proc/self/ns/net') || !existsSync('/proc/self/ns/pid')) {
    throw new SetupError('This kernel does not support network or PID namespaces, which containers require.');
  }
  if (!existsSync('/sys/fs/cgroup')) {
    throw new SetupError(
      'No cgroup file system is mounted at /sys/fs/cgroup; it is required for resource limits.',
    );
  }
}

/** Throws a {@link SetupError} if the kernel lacks nftables NAT, veth or VXLAN. Requires nft and ip to be installed. */
export function checkNetworking() {
  const probe = 'skep_probe';
  const table = run(
    'nft',
    ['-f', '-'],
    `add table inet ${probe}\nadd chain inet ${probe} c { type nat hook prerouting priority 0; }\ndelete table inet ${probe}\n`,
  );
  if (table.status !== 0) {
    throw new SetupError(
      `This kernel does not support NAT with nftables (CONFIG_NFT_NAT): ${firstLine(table.stderr)}`,
    );
  }
  for (const kind of ['veth', 'vxlan']) {
    const result =
      kind === 'veth'
        ? run('ip', ['link', 'add', 'skepprobe0', 'type', 'veth', 'peer', 'name', 'skepprobe1'])
        : run('ip', [
            'link',
            'add',
            'skepprobe0',
            'type',
            'vxlan',
            'id',
            '1',
            'dstport',
            '4790',
            'nolearning',
          ]);
    run('ip', ['link', 'delete', 'skepprobe0']);
    if (result.status !== 0) {
      throw new SetupError(
        `This kernel does not support ${kind} devices (CONFIG_${kind.toUpperCase()}): ${firstLine(result.stderr)}`,
      );
    }
  }
}

/**
 * Installs the missing packages of a profile (`runtime`, `lab`, `tests`, `full`, `vm`, `soak`). Throws a {@link SetupError} on
 * failure.
 */
export function installMissing(profile, log) {
  const missing = [
    ...new Set(
      Object.entries(PROFILES[profile])
        .filter(([program]) => !isInstalled(program))
        .map(([, name]) => name),
    ),
  ];
  if (missing.length === 0) {
    return;
  }
  if (!isInstalled('apt-get')) {
    throw new SetupError(
      `These packages are missing: ${missing.join(', ')}. Install them with your distribution's package manager.`,
    );
  }
  log(`installing ${missing.join(', ')}`);
  if (missing.includes('postgresql')) {
    withoutDefaultCluster(() => aptInstall(missing));
  } else {
    aptInstall(missing);
  }
}

/** The tests need only PostgreSQL's programs. By default, its package also creates a server on port 5432. */
function withoutDefaultCluster(install) {
  const settings = '/etc/postgresql-common/createcluster.d/skep-tests.conf';
  mkdirSync(dirname(settings), { recursive: true });
  writeFileSync(settings, 'create_main_cluster = false\n');
  try {
    install();
  } finally {
    rmSync(settings, { force: true });
  }
}

function aptInstall(missing) {
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  const install = () =>
    spawnSync('apt-get', ['install', '-y', '-qq', '--no-install-recommends', ...missing], {
      encoding: 'utf8',
      env,
    });
  let result = install();
  if (result.status !== 0) {
    spawnSync('apt-get', ['update', '-qq'], { env });
    result = install();
  }
  if (result.status !== 0) {
    throw new SetupError(`apt-get could not install ${missing.join(', ')}: ${lastLine(result.stderr)}`);
  }
}

/** `program` is a name on the PATH, or the path of a file. */
export function isInstalled(program) {
  const candidates = program.startsWith('/')
    ? [program]
    : (process.env.PATH ?? '')
        .split(':')
        .concat('/usr/sbin', '/sbin')
        .map((folder) => `${folder}/${program}`);
  const path = candidates.find((one) => existsSync(one));
  return path !== undefined && (basename(path) !== 'busybox' || isStatic(readFileSync(realpathSync(path))));
}

/**
 * Reports whether an ELF file is statically linked, that is, has no PT_INTERP segment (type 3). The sample image
 * contains only busybox, and the busybox from initramfs-tools needs the host's libc.
 */
export function isStatic(elf) {
  if (elf.length < 64 || elf.readUInt32BE(0) !== 0x7f454c46) {
    return false;
  }
  const is64 = elf[4] === 2;
  const first = is64 ? Number(elf.readBigUInt64LE(32)) : elf.readUInt32LE(28);
  const size = elf.readUInt16LE(is64 ? 54 : 42);
  const count = elf.readUInt16LE(is64 ? 56 : 44);
  return Array.from({ length: count }, (_, index) => elf.readUInt32LE(first + index * size)).every(
    (type) => type !== 3,
  );
}

function run(program, args, input) {
  return spawnSync(program, args, { encoding: 'utf8', input });
}

const firstLine = (text) => (text ?? '').trim().split('\n')[0];
const lastLine = (text) => (text ?? '').trim().split('\n').at(-1);
