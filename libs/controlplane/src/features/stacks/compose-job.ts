import type { ExportInput, StoredText, TemplateResult } from '@skep/compose';
import type { ComposeEdit, EditedCompose } from '@skep/compose/edit';

import type { ParsedCompose, ComposeText, ExistingPayloads } from './parse-compose.ts';
import type { ParsedVariables, VariablesText } from './parse-variables.ts';

/** A request to the Compose worker thread. */
export type ComposeJob =
  | { readonly kind: 'read'; readonly text: ComposeText; readonly kept: ExistingPayloads }
  | {
      readonly kind: 'clean';
      readonly source: string;
      readonly variables: Readonly<Record<string, string>>;
    }
  | { readonly kind: 'variables'; readonly text: VariablesText }
  | { readonly kind: 'template'; readonly name: string; readonly source: string }
  | { readonly kind: 'edit'; readonly edit: ComposeEdit }
  | { readonly kind: 'export'; readonly stack: ExportInput };

export type ComposeResponse =
  /** Sent once, when the worker has loaded its modules. */
  | { readonly kind: 'ready' }
  | { readonly kind: 'read'; readonly reading: ParsedCompose }
  | { readonly kind: 'variables'; readonly result: ParsedVariables }
  | { readonly kind: 'clean'; readonly stored: StoredText }
  | { readonly kind: 'edit'; readonly edited: EditedCompose | undefined }
  | { readonly kind: 'export'; readonly source: string }
  | { readonly kind: 'template'; readonly result: TemplateResult }
  | { readonly kind: 'failed'; readonly reason: string };
