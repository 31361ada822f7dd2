import { useEffect, useState } from 'preact/hooks';

const pauseMs = 300;

/** `value`, once it has stopped changing: for work that should wait until the reader has finished typing. */
export function useSettled<T>(value: T): T {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), pauseMs);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}
