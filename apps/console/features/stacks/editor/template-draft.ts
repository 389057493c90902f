import { isGenerated, type Template } from '@skep/templates';

import { redactStackDraft, type StackDraft } from './stack-draft.ts';

/** `variables` has the values that the user has entered, and the passwords. */
export interface TemplateDraft extends StackDraft {
  /** The variant of the Compose file that the text is derived from. */
  readonly origin: string;
}

/** Removes the passwords, keys and attached files from a template's draft. */
export function redactTemplateDraft({ questions }: Template, draft: TemplateDraft): TemplateDraft {
  const secrets = new Set(
    questions.filter((each) => isGenerated(each) || each.isSensitive === true).map(({ name }) => name),
  );
  const variables = Object.entries(draft.variables).filter(([name]) => !secrets.has(name));
  return { ...redactStackDraft(draft), variables: Object.fromEntries(variables), origin: draft.origin };
}
