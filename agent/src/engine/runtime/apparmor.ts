import { existsSync, readFileSync } from 'node:fs';

import { runSync } from '@skep/io/process';
import { SwarmError } from '@skep/kernel';

import { DEFAULT_PROFILE, parseProfileNames, renderDefaultProfile } from './apparmor-profile.ts';

const PARSERS: readonly string[] = ['/usr/sbin/apparmor_parser', '/sbin/apparmor_parser'];
const LOAD_TIMEOUT_MS = 30_000;
const UNCONFINED = 'unconfined';
/** Names that clients use to request the engine's default profile. */
const DEFAULT_NAMES: readonly string[] = ['', 'docker-default', 'runtime/default', DEFAULT_PROFILE];

/** Paths of the kernel's AppArmor interface and of the parser. */
export interface AppArmorFiles {
  readonly enabled: string;
  readonly profiles: string;
  readonly ownLabel: string;
  readonly parser: string | undefined;
}

export interface ProfileRequest {
  readonly requested: string | undefined;
  readonly isPrivileged: boolean;
}

const FILES: AppArmorFiles = {
  enabled: '/sys/module/apparmor/parameters/enabled',
  profiles: '/sys/kernel/security/apparmor/profiles',
  ownLabel: '/proc/self/attr/current',
  parser: PARSERS.find((path) => existsSync(path)),
};

/** Loads and selects AppArmor profiles. */
export class AppArmor {
  /** The reason and remedy if AppArmor is enabled but the default profile is unavailable. */
  readonly fault: string | undefined;
  readonly isEnabled: boolean;
  readonly #files: AppArmorFiles;

  /** Loads the default profile, replacing that of any other version. */
  constructor(files: AppArmorFiles = FILES) {
    this.#files = files;
    const isOn = existsSync(files.enabled) && readFileSync(files.enabled, 'utf8').startsWith('Y');
    this.isEnabled = isOn && existsSync(files.profiles);
    const reason = this.isEnabled ? this.#loadDefault() : 'mount securityfs on /sys/kernel/security';
    this.fault =
      isOn && reason !== undefined
        ? `AppArmor is enabled, but containers run without the profile ${DEFAULT_PROFILE}: ${reason}`
        : undefined;
  }

  /** Returns the reason for a failure, or undefined on success. */
  #loadDefault(): string | undefined {
    const { parser, ownLabel } = this.#files;
    if (parser === undefined) {
      return 'apt install apparmor';
    }
    const daemon = readFileSync(ownLabel, 'utf8')
      .replace(/ \(\w+\)\s*$/, '')
      .trim();
    const loaded = runSync(parser, ['--replace', '--skip-cache'], {
      input: renderDefaultProfile(daemon),
      timeoutMs: LOAD_TIMEOUT_MS,
    });
    if (loaded.error === undefined) {
      return undefined;
    }
    const output = loaded.stderr.trim().replace(/\s*\n\s*/g, '; ') || loaded.error.message.trim();
    return `${parser} failed to load it (${output.slice(0, 500)})`;
  }

  /**
   * Returns a container's profile, given the value of `--security-opt apparmor=`. Undefined if AppArmor is disabled or
   * the default profile is unavailable.
   */
  nameOf({ requested, isPrivileged }: ProfileRequest): string | undefined {
    const name = requested ?? (isPrivileged ? UNCONFINED : '');
    if (!this.isEnabled || !DEFAULT_NAMES.includes(name)) {
      return this.isEnabled ? name : undefined;
    }
    // Use another engine's default profile if it was requested by name and is loaded.
    if (name !== '' && this.#isLoaded(name)) {
      return name;
    }
    return this.fault === undefined ? DEFAULT_PROFILE : undefined;
  }

  /** @throws SwarmError `invalid_argument` if the requested profile is unavailable. */
  requireProfile({ requested }: ProfileRequest): void {
    if (requested === undefined || requested === UNCONFINED || DEFAULT_NAMES.includes(requested)) {
      return;
    }
    const reason = this.isEnabled
      ? 'profile not found on this host; load it with apparmor_parser --replace'
      : 'AppArmor is not enabled on this host';
    if (!this.isEnabled || !this.#isLoaded(requested)) {
      throw new SwarmError(
        'invalid_argument',
        `--security-opt apparmor=${requested.slice(0, 100)}: ${reason}`,
      );
    }
  }

  /** Reloads the default profile if it was removed. @throws SwarmError if that fails. */
  ensureLoaded(profile: string | undefined): void {
    const reason = profile === DEFAULT_PROFILE && !this.#isLoaded(profile) ? this.#loadDefault() : undefined;
    if (reason !== undefined) {
      throw new SwarmError(
        'failed_precondition',
        `the AppArmor profile ${DEFAULT_PROFILE} has been removed from this host: ${reason}; ` +
          'or run the container with --security-opt apparmor=unconfined',
      );
    }
  }

  #isLoaded(name: string): boolean {
    return parseProfileNames(readFileSync(this.#files.profiles, 'utf8')).has(name);
  }
}
