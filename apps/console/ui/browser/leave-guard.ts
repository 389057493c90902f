import { useEffect } from 'react';

/** Makes the browser ask for confirmation before it closes or reloads the page. */
export function useLeaveGuard(isEnabled: boolean): void {
  useEffect(() => {
    if (!isEnabled) {
      return undefined;
    }
    const guard = (event: BeforeUnloadEvent) => {
      event.preventDefault();
    };
    window.addEventListener('beforeunload', guard);
    return () => {
      window.removeEventListener('beforeunload', guard);
    };
  }, [isEnabled]);
}
