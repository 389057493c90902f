import { useEffect } from 'react';

/** The browser asks before the page is closed or loaded anew, while something would be lost by it. */
export function useLeaveGuard(isOn: boolean): void {
  useEffect(() => {
    if (!isOn) {
      return undefined;
    }
    const guard = (event: BeforeUnloadEvent) => {
      event.preventDefault();
    };
    window.addEventListener('beforeunload', guard);
    return () => {
      window.removeEventListener('beforeunload', guard);
    };
  }, [isOn]);
}
