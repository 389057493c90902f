/** A secret or config that a stack creates or refers to. */
export interface PayloadSpec {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Absent for external objects, which must already exist, and for unchanged ones. */
  readonly data?: Uint8Array;
  /** It is rendered as a template for each task. */
  readonly templating?: 'golang';
  /** It exists in the cluster, and its data is unchanged. */
  readonly isKept?: true;
}
