/**
 * Adds the program's new interfaces to the lists in test/compatibility; once listed, they must stay compatible. If the
 * program violates existing entries, these are printed and nothing is written.
 */
import { compare, promise, subjects } from '../test/_support/compatibility/subjects.ts';

const found = await Promise.all(
  Object.keys(subjects).map(async (subject) => ({ subject, ...(await compare(subject)) })),
);
const broken = found.flatMap((one) => one.broken.map((line) => `${one.subject}: ${line}`));
if (broken.length > 0) {
  console.error(`Incompatible changes (nothing was written):\n${broken.join('\n')}`);
  process.exitCode = 1;
} else
  for (const { subject, added } of found) {
    if (added.length === 0) continue;
    promise(subject, added);
    console.log(`test/compatibility/${subject}.txt: ${added.length} added`);
  }
