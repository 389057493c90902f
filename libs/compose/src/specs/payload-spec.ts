import type { SopsFile, SopsVariable } from '../files/sops-file.ts';

/** Where a manager gets the value of a secret. */
type SecretSource =
  | { readonly type: 'vault'; readonly path: string; readonly key: string }
  | { readonly type: 'sops'; readonly file: SopsFile; readonly variable?: SopsVariable };

/** A secret or config that a stack creates or refers to. */
export interface PayloadSpec {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Absent for external objects, which must already exist, and for unchanged ones. */
  readonly data?: Uint8Array;
  /** If `data` is also set, it is the encrypted file. */
  readonly source?: SecretSource;
  /** It is rendered as a template for each task. */
  readonly templating?: 'golang';
  /** It exists in the cluster, and its data is unchanged. */
  readonly isKept?: true;
}
