// npm run package: builds the installable packages into packages/. It needs no root. It downloads Node and PostgreSQL
// with micromamba once, and the npm packages and Debian's tini if they are for another architecture.
import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

import { fetchTini } from '../docker-dev/clients/debian-clients.ts';
import { bundle } from './bundle.mjs';
import { readLock } from './conda/lock.ts';
import { stagePinnedBuild } from './conda/pinned-build.ts';
import { NODE, POSTGRES } from './conda/programs.ts';
import { addToAptRepository, openAptRepository } from './package/apt-repository.ts';
import { hasProgram, output } from './package/command.ts';
import { conffiles, controlFile, md5Line } from './package/debian-control.ts';
import { dependenciesOf, licenseText, packageFolders } from './package/licenses.ts';
import { findPackage, lockedPackages } from './package/locked-packages.ts';
import { manualPage } from './package/manual-page.ts';
import { nativePackages } from './package/native-files.ts';
import { npmManifest } from './package/npm-manifest.ts';
import { MACHINE, USAGE, readOptions } from './package/options.mjs';
import { condaComponent, debianComponent, npmComponent, sbom } from './package/sbom.ts';
import { fillScript, unitNames } from './package/scripts.ts';
import { shrinkPrograms } from './package/shrink-programs.ts';
import { filesBelow, megabytes, sizeLines } from './package/staged-files.ts';
import { checkVersion, debianVersion, packageVersion } from './package/version.ts';
import { CHILD_ENV, ROOT, build, installPackages, reportSetupErrors } from './prepare.mjs';
import { SetupError, installMissing } from './prerequisites.mjs';

/** Installation directory. Its layout matches the repository's. */
const LIBRARY = 'usr/lib/skep';
const PROGRAMS = ['agent', 'manager', 'cli'];
/** Parts of the repository that the programs read. */
const DATA = ['apps/console/out', 'apps/manager/monitoring', 'prisma/migrations', 'LICENSE'];
/** Directories of packaging/ and where they are installed. */
const DESTINATIONS = {
  bin: 'usr/bin',
  libexec: 'usr/lib/skep/libexec',
  systemd: 'usr/lib/systemd/system',
  etc: 'etc/skep',
  networkd: 'usr/lib/systemd/networkd.conf.d',
  needrestart: 'etc/needrestart/conf.d',
  networkmanager: 'usr/lib/NetworkManager/conf.d',
  firewalld: 'usr/lib/firewalld',
};
const MAINTAINER_SCRIPTS = ['preinst', 'postinst', 'prerm', 'postrm'];
const MANUALS = [
  {
    name: 'swarm',
    section: 1,
    program: 'apps/cli/dist/swarm.mjs',
    description: 'Run swarm COMMAND --help for the options of a command.',
  },
  {
    name: 'swarmd',
    section: 8,
    program: 'agent/dist/swarmd.mjs',
    description:
      'Runs as the systemd service skep. Settings are read from /etc/skep/swarmd.yaml and have the same names as these flags.',
  },
];

const log = (line) => process.stdout.write(`${line}\n`);

/** Compressing a package takes several minutes on a busy machine. */
const COMMAND_LIMITS = { timeout: 3_600_000, maxBuffer: 64 * 1024 * 1024 };

/** Runs a step whose errors are shown without a stack trace. */
function setupStep(step) {
  try {
    return step();
  } catch (error) {
    throw new SetupError(error.message, { cause: error });
  }
}

/** @returns the command's stdout */
function run(argv, { cwd = ROOT, env = {} } = {}) {
  return setupStep(() => output(argv, { ...COMMAND_LIMITS, cwd, env: { ...CHILD_ENV, ...env } }).trim());
}

/** Derives the version, timestamp and maintainer from the commit, so that builds are reproducible. */
function resolveReleaseInfo(requestedVersion) {
  const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const isCheckout = existsSync(join(ROOT, '.git'));
  if (!isCheckout && (requestedVersion === undefined || process.env.SOURCE_DATE_EPOCH === undefined)) {
    throw new SetupError(
      'Cannot determine the version and time outside a git checkout: set --version and SOURCE_DATE_EPOCH.',
    );
  }
  const [time, id, author = 'Skep <skep@localhost>'] = isCheckout
    ? run(['git', 'log', '-1', '--format=%ct%n%H%n%an <%ae>']).split('\n')
    : [];
  const release = { epoch: process.env.SOURCE_DATE_EPOCH ?? time, maintainer: author };
  if (requestedVersion !== undefined) {
    return { ...release, version: checkVersion(requestedVersion) };
  }
  const isChanged = run(['git', 'status', '--porcelain', '--untracked-files=no']) !== '';
  return { ...release, version: packageVersion(version, { time: Number(time), id, isChanged }) };
}

function copy(from, to) {
  mkdirSync(dirname(to), { recursive: true });
  cpSync(from, to, { recursive: true, verbatimSymlinks: true });
}

/** Stages the bundled programs and their data files in the repository's layout. Returns the SBOM components. */
async function stageProgram(root, { version, architecture }) {
  const used = [];
  for (const name of PROGRAMS) {
    used.push(...(await bundle(name, { root, version })));
  }
  for (const path of DATA) {
    copy(join(ROOT, path), join(root, path));
  }
  // The console's bundler does not report its inputs, so list all of the console's dependencies.
  const consolePackages = dependenciesOf(lockedPackages(ROOT), 'apps/console').map((name) =>
    join(ROOT, 'node_modules', name),
  );
  const folders = [...packageFolders(used), ...consolePackages].filter((folder) =>
    existsSync(join(folder, 'package.json')),
  );
  const init = stageInit(root, architecture);
  const libraries = folders.map(describePackage);
  writeFileSync(join(root, 'THIRD-PARTY-LICENSES'), licenseText([...libraries, init]));
  return [...libraries.map(npmComponent), debianComponent(init, architecture)];
}

/** Adds the program for `--init`, and returns its license. */
function stageInit(root, { npm, debian }) {
  const [program, copyright] = ['usr/bin/tini-static', 'usr/share/doc/tini/copyright'];
  const hasFiles = (folder) => [program, copyright].every((path) => existsSync(join(folder, path)));
  const from = npm === process.arch && hasFiles('/') ? '/' : fetchTini(debian);
  if (!hasFiles(from)) {
    throw new SetupError(
      `Cannot download Debian's tini for ${debian}. Build on a host with that architecture, after apt install tini.`,
    );
  }
  copy(join(from, program), join(root, `agent/dist/tini-${npm}`));
  const text = readFileSync(join(from, copyright), 'utf8');
  return {
    name: 'tini',
    version: tiniVersion(from),
    license: 'MIT; linked with glibc, LGPL-2.1-or-later',
    text,
  };
}

/** Returns the Debian version of the installed tini, or of the one that is unpacked in `folder`. */
function tiniVersion(folder) {
  if (folder === '/') {
    return run(['dpkg-query', '--show', '--showformat=${Version}', 'tini']);
  }
  const changelog = gunzipSync(readFileSync(join(folder, 'usr/share/doc/tini/changelog.Debian.gz')));
  return /\((.+?)\)/.exec(changelog.toString())[1];
}

/** Returns the license information of an npm package, in the format of licenses.ts. */
function describePackage(folder) {
  const { name, version, license, licenses } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const file = readdirSync(folder, { withFileTypes: true }).find(
    (one) => one.isFile() && /^(licen[cs]e|copying)/i.test(one.name),
  );
  const text = file === undefined ? '' : readFileSync(join(folder, file.name), 'utf8');
  return {
    name,
    version,
    license: String(license?.type ?? license ?? licenses?.[0]?.type ?? 'see the license text'),
    text,
  };
}

/** Stages PostgreSQL and Node in `root`, and the native npm packages in `modules`. Returns the SBOM components. */
function stageBinaries(root, modules, architecture, cache) {
  try {
    stagePinnedBuild(POSTGRES, join(root, 'postgres', POSTGRES.major), architecture);
    stagePinnedBuild(NODE, root, architecture);
    shrinkPrograms(root, architecture, cache, log);
    const native = nativePackages(architecture);
    for (const { name, needs } of native) {
      const from = findPackage(ROOT, name, cache);
      for (const { path } of filesBelow(from).filter((file) => needs.test(file.path))) {
        copy(join(from, path), join(modules, name, path));
      }
    }
    return [
      ...[POSTGRES, NODE]
        .flatMap((one) => readLock(one, architecture))
        .map((one) => condaComponent(one, architecture)),
      ...native.map(({ name }) => npmComponent(describePackage(join(modules, name)))),
    ];
  } catch (error) {
    throw new SetupError(error.message, { cause: error });
  }
}

/** Stages the complete installation in `tree`. */
function stageHost(tree, program, modules, { version }) {
  const library = join(tree, LIBRARY);
  copy(program, library);
  copy(modules, join(library, 'node_modules'));
  for (const [from, to] of Object.entries(DESTINATIONS)) {
    if (existsSync(join(ROOT, 'packaging', from))) {
      copy(join(ROOT, 'packaging', from), join(tree, to));
    }
  }
  // Pristine copy of the configuration for `swarm node add`. The one in /etc is edited on each host.
  copy(join(tree, 'etc'), join(library, 'shipped/etc'));
  const completion = join(tree, 'usr/share/bash-completion/completions/swarm');
  mkdirSync(dirname(completion), { recursive: true });
  writeFileSync(
    completion,
    `${run([process.execPath, join(library, 'apps/cli/dist/swarm.mjs'), 'completion'])}\n`,
  );
  for (const { name, section, program: path, description } of MANUALS) {
    // Run the checkout's build, which works on this machine regardless of the target architecture.
    const help = run([process.execPath, '--', join(ROOT, path), '--help']);
    const page = join(tree, `usr/share/man/man${section}/${name}.${section}.gz`);
    mkdirSync(dirname(page), { recursive: true });
    writeFileSync(page, gzipSync(manualPage({ name, section, version, description, help }), { level: 9 }));
  }
  normalizeModes(tree);
}

/** Sets modes independently of the umask: 755 for directories and programs, 644 for libraries and other files. */
function normalizeModes(folder) {
  chmodSync(folder, 0o755);
  for (const name of readdirSync(folder)) {
    const path = join(folder, name);
    const stat = lstatSync(path);
    if (stat.isDirectory()) {
      normalizeModes(path);
    } else if (!stat.isSymbolicLink()) {
      const isProgram = (stat.mode & 0o100) !== 0 && !/\.so(\.[\d.]+)?$/.test(name);
      chmodSync(path, isProgram ? 0o755 : 0o644);
    }
  }
}

function units() {
  const folder = join(ROOT, 'packaging/systemd');
  const names = existsSync(folder)
    ? readdirSync(folder).filter((name) => /\.(service|slice|socket|timer)$/.test(name))
    : [];
  return unitNames(Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), 'utf8')])));
}

function script(name, release) {
  const read = (file) => readFileSync(join(ROOT, 'packaging/scripts', file), 'utf8');
  return fillScript(read(name), read('host.sh'), units(), release);
}

function buildDeb(tree, { architecture, version, epoch, maintainer, out, quick }) {
  const documentation = join(tree, 'usr/share/doc/skep');
  mkdirSync(documentation, { recursive: true });
  copyFileSync(join(ROOT, 'packaging/copyright'), join(documentation, 'copyright'));
  copy(join(ROOT, 'packaging/lintian-overrides'), join(tree, 'usr/share/lintian/overrides/skep'));
  const date = new Date(Number(epoch) * 1000).toUTCString().replace('GMT', '+0000');
  const change = `skep (${debianVersion(version)}) unstable; urgency=medium\n\n  * See CHANGELOG.md in the project repository.\n\n -- ${maintainer}  ${date}\n`;
  writeFileSync(join(documentation, 'changelog.gz'), gzipSync(change, { level: 9 }));
  normalizeModes(tree);
  const files = filesBelow(tree);
  const control = join(tree, 'DEBIAN');
  mkdirSync(control);
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  writeFileSync(join(control, 'control'), controlFile({ version, maintainer, architecture, bytes }));
  // postinst restores the stub of the Docker CLI after the real one is removed.
  writeFileSync(join(control, 'triggers'), 'interest-noawait /usr/bin/docker\n');
  writeFileSync(join(control, 'conffiles'), conffiles(files.map(({ path }) => path)));
  writeFileSync(
    join(control, 'md5sums'),
    files
      .filter(({ path, isLink }) => !isLink && !path.startsWith('etc/'))
      .map(({ path }) => md5Line(path, readFileSync(join(tree, path))))
      .join(''),
  );
  for (const name of MAINTAINER_SCRIPTS) {
    writeFileSync(join(control, name), script(name));
  }
  normalizeModes(control);
  for (const name of MAINTAINER_SCRIPTS) {
    chmodSync(join(control, name), 0o755);
  }
  const target = join(out, `skep_${debianVersion(version)}_${architecture.debian}.deb`);
  const compression = quick ? ['-Zzstd', '-z1'] : ['-Zxz', '-z6', '--threads-max=1'];
  // Compress the control archive with gzip, so that a manager can read it without external programs.
  const options = ['--root-owner-group', '--no-uniform-compression', ...compression];
  run(['dpkg-deb', ...options, '--build', tree, target], { env: { SOURCE_DATE_EPOCH: epoch } });
  rmSync(control, { recursive: true });
  return target;
}

const releaseName = ({ version, architecture }) => `skep-${version}-linux-${architecture.npm}`;

/** Writes a reproducible tar archive of `folder`. */
function archive(folder, target, compressor, epoch) {
  run([
    ...['tar', '--create', '--dereference', '--sort=name', '--owner=0', '--group=0', '--numeric-owner'],
    ...['--format=gnu', `--mtime=@${epoch}`, '--use-compress-program', compressor],
    ...['--file', target, '--directory', dirname(folder), basename(folder)],
  ]);
  return target;
}

function buildTarball(tree, work, { architecture, version, epoch, out, quick }) {
  const name = releaseName({ version, architecture });
  const folder = join(work, name);
  mkdirSync(folder);
  symlinkSync(tree, join(folder, 'files'));
  writeFileSync(
    join(folder, 'install.sh'),
    script('install.sh', { VERSION: version, MACHINE: architecture.machine }),
  );
  chmodSync(join(folder, 'install.sh'), 0o755);
  const target = join(out, `${name}.tar.${quick ? 'gz' : 'xz'}`);
  return archive(folder, target, quick ? 'gzip -1n' : 'xz -6 -T1', epoch);
}

function buildNpm(work, program, { architecture, version, epoch, out, quick }) {
  const folder = join(work, 'package');
  copy(program, folder);
  copy(join(ROOT, 'packaging/npm'), join(folder, 'packaging/npm'));
  copyFileSync(join(ROOT, 'README.md'), join(folder, 'README.md'));
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  writeFileSync(
    join(folder, 'package.json'),
    `${JSON.stringify(npmManifest(manifest, version, architecture.npm), undefined, 2)}\n`,
  );
  normalizeModes(folder);
  const target = join(out, `${releaseName({ version, architecture })}.tgz`);
  return archive(folder, target, quick ? 'gzip -1n' : 'gzip -6n', epoch);
}

function writeSbom(release, components) {
  const target = join(release.out, `${releaseName(release)}.cdx.json`);
  writeFileSync(target, sbom(release, components));
  return target;
}

/** Also lists the files of earlier runs, because a release takes one run for each architecture. */
function writeChecksums(out) {
  const names = readdirSync(out).filter((name) =>
    /^skep[-_].+\.(deb|tar|tar\.[gx]z|tgz|cdx\.json)$/.test(name),
  );
  const target = join(out, 'SHA256SUMS');
  writeFileSync(target, `${run(['sha256sum', ...names.toSorted()], { cwd: out })}\n`);
  return target;
}

/** Builds the image for swarm machine, with `deb` installed. */
async function buildMachine(deb, work, { architecture, version, out, quick }) {
  const { buildMachineImage } = await import('../packaging/machine/build.ts');
  const scratch = join(work, 'machine');
  mkdirSync(scratch);
  const interruption = new AbortController();
  const interrupt = () => interruption.abort();
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  try {
    return await buildMachineImage({
      deb,
      version,
      scratch,
      out,
      log,
      architecture: architecture.debian,
      isQuick: quick,
      signal: interruption.signal,
    });
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
}

/** The programs are bundled again for the package, but the console and the manual pages come from the build. */
function assertBuilt() {
  const needed = [...DATA, ...MANUALS.map(({ program }) => program)];
  const missing = needed.find((path) => !existsSync(join(ROOT, path)));
  if (missing !== undefined) {
    throw new SetupError(`${missing} is missing: run npm run build, or omit --no-build.`);
  }
}

function checkPrerequisites({ kinds }) {
  const isMachine = kinds.includes(MACHINE);
  if (isMachine) {
    if (process.getuid() !== 0) {
      throw new SetupError('Building the machine image requires root: run it with sudo.');
    }
    installMissing('vm', log);
  }
  if ((isMachine || kinds.includes('deb')) && !hasProgram('dpkg-deb')) {
    throw new SetupError(
      'Building the .deb requires dpkg-deb, which is not installed; skip it with --only tar,npm.',
    );
  }
}

async function main() {
  // Installed files must be world-readable, regardless of the builder's umask.
  process.umask(0o022);
  const options = readOptions();
  if (options.help) {
    log(USAGE.trimEnd());
    return;
  }
  const { 'apt-key': aptKey, out } = options;
  const repository = aptKey && setupStep(() => openAptRepository(join(out, 'apt'), aptKey));
  checkPrerequisites(options);
  const release = { ...options, ...resolveReleaseInfo(options.version) };
  if (options['no-build']) {
    assertBuilt();
  } else {
    await installPackages(log);
    await build(log);
  }
  mkdirSync(release.out, { recursive: true });
  const work = join(release.out, '.work');
  rmSync(work, { recursive: true, force: true });
  mkdirSync(work);
  try {
    const artifacts = [];
    const program = join(work, 'program');
    const modules = join(work, 'modules');
    const components = [
      ...stageBinaries(program, modules, release.architecture, join(work, 'fetched')),
      ...(await stageProgram(program, release)),
    ];
    if (release.kinds.some((kind) => kind !== 'npm')) {
      const tree = join(work, 'host');
      stageHost(tree, program, modules, release);
      log(`\nSkep ${release.version} for ${release.architecture.debian}, unpacked:`);
      sizeLines(filesBelow(tree)).forEach(log);
      // Build the tarball first, because the .deb adds files to the tree.
      if (release.kinds.includes('tar')) {
        artifacts.push(buildTarball(tree, work, release));
      }
      if (release.kinds.includes('deb')) {
        artifacts.push(buildDeb(tree, release));
      }
      if (release.kinds.includes(MACHINE)) {
        const [deb] = artifacts.filter((path) => path.endsWith('.deb'));
        artifacts.push(
          await buildMachine(deb ?? buildDeb(tree, { ...release, out: work, quick: true }), work, release),
        );
      }
    }
    if (release.kinds.includes('npm')) {
      artifacts.push(buildNpm(work, program, release));
    }
    artifacts.push(writeSbom(release, components), writeChecksums(release.out));
    log('\nMade:');
    for (const file of artifacts) {
      log(`${megabytes(lstatSync(file).size).padStart(9)}  ${join(basename(release.out), basename(file))}`);
    }
    if (repository !== undefined) {
      const deb = artifacts.find((path) => path.endsWith('.deb'));
      setupStep(() => addToAptRepository(repository, deb));
      log(`\nApt repository: ${repository.directory}, signed with ${repository.fingerprint}`);
    }
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

await reportSetupErrors(main);
