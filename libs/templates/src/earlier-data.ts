import { isDataOfStack, type StackDataCopy } from '@skep/model/stack-data';

interface Copy extends StackDataCopy {
  readonly hasData?: boolean | undefined;
  /** `serviceId` is absent for a service that was removed. */
  readonly users: readonly { readonly service: string; readonly serviceId?: string | undefined }[];
}

/** What a removed stack has left for a template that is deployed under its name. */
export interface EarlierData {
  /** The deploy keeps the secrets of the removed stack instead of generating new ones. */
  readonly keepsSecrets: boolean;
  /** Volumes whose secrets are gone. New ones would not open their data. */
  readonly lockedVolumes: readonly string[];
}

/** @param copies undefined if the user may not list them */
export function earlierData(
  stack: string,
  { copies, hasSecrets }: { readonly copies: readonly Copy[] | undefined; readonly hasSecrets: boolean },
): EarlierData {
  const left = copies?.filter(
    (copy) => isDataOfStack(copy, stack) && copy.users.every(({ serviceId }) => serviceId === undefined),
  );
  const locked = hasSecrets ? [] : (left ?? []).filter(({ hasData }) => hasData !== false);
  return {
    keepsSecrets: hasSecrets && left?.length !== 0,
    lockedVolumes: [...new Set(locked.map(({ name }) => name))].sort(),
  };
}
