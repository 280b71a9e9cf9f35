// One value outside of React, in the form that `useSyncExternalStore` takes.

export function store<Value>() {
  let value: Value | undefined;
  const listeners = new Set<() => void>();
  const subscribe = (listener: () => void) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  };
  return {
    subscribe,
    get: () => value,
    set: (next: Value | undefined) => {
      value = next;
      listeners.forEach((listener) => listener());
    },
  };
}
