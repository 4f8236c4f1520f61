import { test } from "node:test";
import { auditTour, looks } from "../support/audit.mjs";

for (const look of looks) {
  test(`Every view and dialog passes Axe and fits the width, ${look.colorScheme} at ${look.width} px`, t =>
    auditTour(t, look));
}
