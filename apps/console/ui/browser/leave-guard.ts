import { useEffect, useEffectEvent } from 'react';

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

/**
 * Cancels Back and Forward within the console, which fire no `beforeunload`, and calls `onCancel` instead. It needs the
 * Navigation API. Browsers do not cancel a second attempt unless the user has interacted with the page in between.
 */
export function useBackGuard(isEnabled: boolean, onCancel?: () => void): void {
  const notify = useEffectEvent(() => onCancel?.());
  useEffect(() => {
    if (!isEnabled || !('navigation' in window)) {
      return undefined;
    }
    const guard = (event: NavigateEvent) => {
      if (event.navigationType === 'traverse' && event.cancelable) {
        event.preventDefault();
        notify();
      }
    };
    window.navigation.addEventListener('navigate', guard);
    return () => {
      window.navigation.removeEventListener('navigate', guard);
    };
  }, [isEnabled]);
}
