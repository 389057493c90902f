import { createSocket, type Socket } from 'node:dgram';
import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';

import { pollUntil } from '@skep/io/timers';
import { SwarmError, defined, requireIp, sha256Hex } from '@skep/kernel';

import { withoutCoreDumps } from '../../process/core-dumps.ts';
import { findOnPath, reapLater, startProgram, tryWait } from '../../process/posix-spawn.ts';
import { ENVIRONMENT, runChild } from '../kernel/child.ts';
import { deviceIndexOf, openSocket } from '../kernel/libc.ts';
import { NetnsDirectory } from '../kernel/netns.ts';
import { isUdpPortBound } from '../kernel/proc-net.ts';
import type { TunnelPlan } from './tunnel-plan.ts';
import { parseDump, planCommands, type DeviceConfig, type DeviceState } from './wg-config.ts';

const USERSPACE = 'wireguard-go';
const START_TIMEOUT_MS = 10_000;
const POLL_MS = 20;

export interface TunnelDeviceOptions {
  readonly devicePrefix: string;
  /** The file of the tunnel's network namespace. */
  readonly tunnelNetns: string;
  /** Called with the PID of wireguard-go, which must outlive swarmd. */
  readonly adopt?: ((pid: number) => void) | undefined;
}

/**
 * The WireGuard device, in a network namespace that has no other interface. The VXLAN devices of encrypted networks have
 * their UDP socket in that namespace. Their packets can therefore only leave and arrive through WireGuard, whatever
 * happens to routes, firewall rules or the device. WireGuard's own socket stays in the host's namespace, where the device
 * is created.
 */
export class TunnelDevice {
  readonly #options: TunnelDeviceOptions;
  readonly #netns: NetnsDirectory;
  readonly #netnsName: string;
  readonly #name: string;
  /** Cache of the device's configuration. */
  #state: DeviceState | undefined;
  /** The address and MTU last applied. */
  #link: string | undefined;
  #kernelProbe: Promise<boolean> | undefined;

  constructor(options: TunnelDeviceOptions) {
    this.#options = options;
    this.#netns = new NetnsDirectory(dirname(options.tunnelNetns));
    this.#netnsName = basename(options.tunnelNetns);
    // The control socket of wireguard-go is named after the device, and several daemons may share /run.
    this.#name = `${options.devicePrefix}w${sha256Hex(Buffer.from(options.tunnelNetns)).slice(0, 8)}`;
  }

  get exists(): boolean {
    return (
      this.#netns.isAlive(this.#netnsName) &&
      this.#netns.enter(this.#netnsName, () => deviceIndexOf(this.#name)) !== undefined
    );
  }

  /** Returns why the device cannot be created on this port, with the remedy, or undefined if it can. */
  async obstacle(port: number): Promise<string | undefined> {
    if (!isInstalled('wg')) {
      return 'wg is not installed; install wireguard-tools';
    }
    if (!(isInstalled(USERSPACE) && existsSync('/dev/net/tun')) && !(await this.#hasKernelSupport())) {
      return 'the kernel has no WireGuard; load the module, or install wireguard-go, which needs /dev/net/tun';
    }
    return isUdpPortBound(port)
      ? `UDP port ${String(port)} is in use; set wireguard-port of swarmd to a free port`
      : undefined;
  }

  /** Creates the namespace, so that VXLAN devices can be created even if WireGuard fails. Returns whether it is new. */
  ensureNamespace(): boolean {
    return !this.#netns.isAlive(this.#netnsName) && this.#netns.create(this.#netnsName, () => true);
  }

  /** Opens a UDP socket inside the tunnel. It keeps the namespace alive until it is closed. */
  openSocket(port: number): Socket {
    const request = { protocol: 'udp', address: requireIp('0.0.0.0'), port, mode: 'serve' } as const;
    return createSocket('udp4').bind({ fd: this.#netns.enter(this.#netnsName, () => openSocket(request)) });
  }

  /** Creates or updates the device. Starts no process if nothing has changed. */
  async apply({ address, mtu }: TunnelPlan, config: DeviceConfig): Promise<void> {
    const link = `${address} ${String(mtu)}`;
    try {
      if (!this.exists) {
        this.#forget();
        await this.#create(mtu, config.port);
      }
      if (this.#link !== link) {
        await this.#setLink(address, mtu);
        this.#link = link;
      }
      const { commands, state } = planCommands(this.#state ?? (await this.observe()), config);
      for (const { verb, args, input } of commands) {
        await this.#inside('wg', [verb, this.#name, ...args], input);
      }
      if (commands.some(({ verb }) => verb === 'setconf')) {
        // wireguard-go opens its port up to a second after the device is up.
        await waitUntil(`WireGuard did not open UDP port ${String(config.port)}`, () =>
          isUdpPortBound(config.port),
        );
      }
      this.#state = state;
    } catch (error) {
      this.#forget();
      throw error;
    }
  }

  /** Reads the configuration and the handshake times from the device. */
  async observe(): Promise<DeviceState> {
    this.#state = parseDump(await this.#inside('wg', ['show', this.#name, 'dump']));
    return this.#state;
  }

  /** Deletes the device, which also ends wireguard-go. */
  async removeDevice(): Promise<void> {
    this.#forget();
    if (this.exists) {
      await this.#inside('ip', ['link', 'del', 'dev', this.#name]);
    }
  }

  /** Deletes the device and the namespace. The kernel then deletes the VXLAN devices that use it. */
  async remove(): Promise<void> {
    if (this.#netns.isAlive(this.#netnsName)) {
      await this.removeDevice();
      this.#netns.remove(this.#netnsName);
    }
  }

  async removeAll(): Promise<void> {
    await this.remove();
    this.#netns.removeAll();
  }

  close(): void {
    this.#netns.close();
  }

  #forget(): void {
    this.#state = undefined;
    this.#link = undefined;
  }

  async #hasKernelSupport(): Promise<boolean> {
    if (isKernelWireGuardLoaded()) {
      return true;
    }
    // Creating a device loads the module.
    this.#kernelProbe ??= this.#addKernelDevice().then(async (isAdded) => {
      await this.#removeFromHost();
      return isAdded;
    });
    return this.#kernelProbe;
  }

  async #addKernelDevice(): Promise<boolean> {
    const args = ['link', 'add', this.#name, 'type', 'wireguard'];
    return (await runChild({ command: 'ip', args })).exitCode === 0;
  }

  async #removeFromHost(): Promise<void> {
    if (deviceIndexOf(this.#name) !== undefined) {
      await run('ip', ['link', 'del', 'dev', this.#name]);
    }
  }

  async #create(mtu: number, port: number): Promise<void> {
    // A crash may have left the device in the host's namespace.
    await this.#removeFromHost();
    const obstacle = await this.obstacle(port);
    if (obstacle !== undefined) {
      throw new SwarmError('failed_precondition', obstacle);
    }
    if (!(await this.#addKernelDevice())) {
      await this.#startUserspace();
    }
    await run('ip', ['link', 'set', 'dev', this.#name, 'mtu', String(mtu)]);
    // wireguard-go pads packets by the MTU, which it can read only before the move. The request lets it catch up.
    await run('wg', ['show', this.#name, 'listen-port']);
    await run('ip', ['link', 'set', 'dev', this.#name, 'netns', this.#options.tunnelNetns]);
  }

  async #startUserspace(): Promise<void> {
    const [command, ...commandArgs] = withoutCoreDumps([USERSPACE, '--foreground', this.#name]);
    const pid = startProgram({
      command,
      args: commandArgs,
      environment: ENVIRONMENT,
      directory: '/',
      isSessionLeader: true,
      descriptors: new Map(),
    });
    this.#options.adopt?.(pid);
    const failure = `${USERSPACE} did not create the device ${this.#name}`;
    try {
      await waitUntil(failure, async () => {
        if (tryWait(pid) !== undefined) {
          throw new SwarmError('unavailable', `${failure}; run "${USERSPACE} --foreground test0" to see why`);
        }
        const args = ['show', this.#name, 'listen-port'];
        return (
          deviceIndexOf(this.#name) !== undefined && (await runChild({ command: 'wg', args })).exitCode === 0
        );
      });
    } finally {
      reapLater(pid);
    }
  }

  async #setLink(address: string, mtu: number): Promise<void> {
    const device = `dev ${this.#name}`;
    const listing = await this.#inside('ip', ['-4', '-o', 'address', 'show', 'dev', this.#name]);
    const former = [...listing.matchAll(/inet (\S+)/g)].flatMap(([, each]) => each ?? []);
    const lines = [
      `link set ${device} mtu ${String(mtu)} up`,
      `address replace ${address}/32 ${device}`,
      ...former.filter((each) => each !== `${address}/32`).map((each) => `address del ${each} ${device}`),
      `route replace default ${device}`,
    ];
    await this.#inside('ip', ['-4', '-batch', '-'], `${lines.join('\n')}\n`);
  }

  #inside(command: string, args: readonly string[], input?: string): Promise<string> {
    return this.#netns.enter(this.#netnsName, () => run(command, args, input));
  }
}

/** Returns the output. @throws SwarmError `unavailable` with the program's message, without any key that it quotes. */
async function run(command: string, args: readonly string[], input?: string): Promise<string> {
  const [shell, ...shellArgs] = withoutCoreDumps([command, ...args]);
  const { exitCode, stdout, stderr } = await runChild(defined({ command: shell, args: shellArgs, input }));
  if (exitCode !== 0) {
    const message = stderr.trim().replaceAll(/[A-Za-z0-9+/]{43}=/g, '(key)');
    throw new SwarmError('unavailable', `${command} ${args[0] ?? ''} failed: ${message.slice(0, 300)}`);
  }
  return stdout;
}

async function waitUntil(failure: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  if (!(await pollUntil(isDone, { timeoutMs: START_TIMEOUT_MS, intervalMs: POLL_MS }))) {
    throw new SwarmError('deadline_exceeded', `${failure} within ${String(START_TIMEOUT_MS / 1000)}s`);
  }
}

/** A device uses the kernel's WireGuard if it is loaded, and wireguard-go otherwise. */
export function isKernelWireGuardLoaded(): boolean {
  return existsSync('/sys/module/wireguard');
}

function isInstalled(command: string): boolean {
  return findOnPath(command, ENVIRONMENT.PATH).length > 0;
}
