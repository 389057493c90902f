/** A result of `swarm doctor`. A hint is advice that does not change the exit code. */
export interface Finding {
  readonly isOk: boolean;
  readonly isHint?: boolean;
  readonly text: string;
}
