import { isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';

import { defined, errorMessage, every, type Timers } from '@skep/kernel';
import type { Logger } from 'pino';

import type { IdentityStore } from '../../cluster/identity-store.ts';
import { AddressRecord, bindingOf, successorsOf } from './address-binding.ts';
import { resolveAddress, type HostAddress, type NodeAddresses } from './address.ts';

const TICK_MS = 1_000;
/**
 * Listing all interfaces is slow with many containers. While the addresses are assigned, it runs only at this interval.
 */
const LIST_EVERY_TICKS = 30;
/** Ticks that an address must be missing before it is replaced. A DHCP client may remove it and add it again. */
const GRACE_TICKS = 2;
const FALLBACK_GRACE_TICKS = 15;
const RENEW_EVERY_TICKS = 3;

const FLAGS = { advertiseAddr: 'advertise-addr', dataPathAddr: 'data-path-addr' } as const;
type Field = keyof typeof FLAGS;
const FIELDS = Object.keys(FLAGS) as Field[];

/** An address of this node that the host no longer has, and that could not be replaced. */
export interface LostAddress {
  readonly address: string;
  readonly iface: string;
  /** The setting that selects the replacement. */
  readonly setting: string;
}

export interface AddressFollowerPorts {
  readonly store: Pick<IdentityStore, 'readAddresses' | 'writeAddresses'>;
  readonly settings: Readonly<Record<Field, string | undefined>>;
  readonly current: () => NodeAddresses;
  readonly hostAddresses: () => readonly HostAddress[];
  /** A cheap check. It may return true for an address that is gone. */
  readonly isAssigned: (address: string) => boolean;
  /** Makes the node use other addresses. */
  readonly move: (changed: Partial<Record<Field, string>>) => void;
  readonly lost: (lost: LostAddress | undefined) => void;
  readonly renewCertificate: () => Promise<void>;
  readonly timers: Timers;
  readonly log: Logger;
}

/** Replaces the advertised address and the data path address of this node when the host loses them. */
export class AddressFollower {
  readonly #ports: AddressFollowerPorts;
  readonly #missingTicks = new Map<Field, number>();
  #record: AddressRecord = { settings: {} };
  #stored: AddressRecord | undefined;
  #ticks = 0;
  #isBusy = false;
  #isRenewing = false;
  #stop: (() => void) | undefined;

  constructor(ports: AddressFollowerPorts) {
    this.#ports = ports;
  }

  /** Whether other nodes may know this one by an earlier address. */
  get hasMoved(): boolean {
    return this.#record.hasMoved === true;
  }

  async start(): Promise<void> {
    const { store, settings, timers } = this.#ports;
    this.#stored = AddressRecord.safeParse(await store.readAddresses()).data;
    this.#record = this.#stored ?? { settings: defined(settings) };
    this.#stop = every(timers, TICK_MS, () => void this.#tick());
    await this.#tick();
  }

  stop(): void {
    this.#stop?.();
    this.#stop = undefined;
    this.#ports.lost(undefined);
  }

  async #tick(): Promise<void> {
    if (this.#isBusy) {
      return;
    }
    this.#isBusy = true;
    try {
      if (this.#ticks % LIST_EVERY_TICKS === 0 || this.#isSuspect()) {
        this.#check();
      }
      if (this.#record.isCertificateOutdated === true && this.#ticks % RENEW_EVERY_TICKS === 0) {
        void this.#renew();
      }
      await this.#save();
    } catch (error) {
      this.#ports.log.warn({ err: errorMessage(error) }, 'failed to check the addresses of this node');
    } finally {
      this.#ticks += 1;
      this.#isBusy = false;
    }
  }

  #isSuspect(): boolean {
    const bound = FIELDS.flatMap((field) => this.#record[field]?.address ?? []);
    return this.#missingTicks.size > 0 || !bound.every(this.#ports.isAssigned);
  }

  #check(): void {
    const { current, hostAddresses, log } = this.#ports;
    const [before, host] = [current(), hostAddresses()];
    const changed: Partial<Record<Field, string>> = {};
    for (const field of FIELDS) {
      const next = this.#replacement(field, before[field], host);
      if (next !== undefined) {
        log.warn(
          { setting: FLAGS[field], from: before[field], to: next },
          'the address of this node changed',
        );
        changed[field] = next;
      }
    }
    if (Object.keys(changed).length > 0) {
      this.#move(changed, host);
    }
    const field = FIELDS.find((each) => (this.#missingTicks.get(each) ?? 0) >= GRACE_TICKS);
    const binding = field && this.#record[field];
    this.#ports.lost(binding && { address: binding.address, iface: binding.iface, setting: FLAGS[field] });
  }

  #move(changed: Partial<Record<Field, string>>, host: readonly HostAddress[]): void {
    if (changed.advertiseAddr !== undefined) {
      this.#record = { ...this.#record, hasMoved: true, isCertificateOutdated: true };
    }
    this.#ports.move(changed);
    for (const field of FIELDS) {
      const address = changed[field];
      if (address !== undefined) {
        this.#bind(field, address, host);
      }
    }
  }

  #bind(field: Field, address: string | undefined, host: readonly HostAddress[]): void {
    this.#missingTicks.delete(field);
    this.#record = defined({
      ...this.#record,
      [field]: address === undefined ? undefined : bindingOf(address, host),
      settings: defined({ ...this.#record.settings, [field]: this.#ports.settings[field] }),
    });
  }

  /** Returns the address to switch to, if there is one. */
  #replacement(field: Field, address: string | undefined, host: readonly HostAddress[]): string | undefined {
    const isLocal = (candidate: string | undefined): boolean =>
      host.some((each) => each.address === candidate);
    if (address === undefined || isLocal(address)) {
      this.#bind(field, address, host);
      return undefined;
    }
    const configured = this.#configured(field, address, host);
    if (configured !== undefined && this.#ports.settings[field] !== this.#record.settings[field]) {
      return configured;
    }
    const binding = this.#record[field];
    if (binding?.address !== address) {
      // The address was never local: NAT or a load balancer.
      this.#record = defined({ ...this.#record, [field]: undefined });
      this.#missingTicks.delete(field);
      return undefined;
    }
    const missingTicks = (this.#missingTicks.get(field) ?? 0) + 1;
    this.#missingTicks.set(field, missingTicks);
    const { candidates, isFallback } = successorsOf(binding, host);
    const isDue = missingTicks >= (isFallback ? FALLBACK_GRACE_TICKS : GRACE_TICKS);
    return isDue && candidates.length === 1 ? candidates[0] : undefined;
  }

  /** The address that the setting selects, unless it is the current one or of another IP version. */
  #configured(field: Field, current: string, host: readonly HostAddress[]): string | undefined {
    const setting = this.#ports.settings[field] ?? '';
    try {
      const address = setting === '' ? current : resolveAddress(setting, `--${FLAGS[field]}`, host);
      return address !== current && isIP(address) === isIP(current) ? address : undefined;
    } catch {
      // The interface has no address, or several.
      return undefined;
    }
  }

  async #renew(): Promise<void> {
    if (this.#isRenewing) {
      return;
    }
    this.#isRenewing = true;
    const { current, renewCertificate, log } = this.#ports;
    try {
      const { advertiseAddr } = current();
      await renewCertificate();
      this.#record = { ...this.#record, isCertificateOutdated: current().advertiseAddr !== advertiseAddr };
    } catch (error) {
      log.debug({ err: errorMessage(error) }, 'failed to renew the certificate for the new address');
    } finally {
      this.#isRenewing = false;
    }
  }

  async #save(): Promise<void> {
    const record = this.#record;
    if (this.#stop !== undefined && !isDeepStrictEqual(record, this.#stored)) {
      await this.#ports.store.writeAddresses(record);
      this.#stored = record;
    }
  }
}
