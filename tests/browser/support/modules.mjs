import { createRequire } from "node:module";

/** Loads a package of package.json from where `run` has installed it, outside the repository. */
export const require = createRequire(process.env.BROWSER_MODULES ? `${process.env.BROWSER_MODULES}/` : import.meta.url);
