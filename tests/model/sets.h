/* Sets of up to five nodes, as bits. */
#define BIT(i) (1 << (i))
#define COUNT(s) (((s) & 1) + ((s) >> 1 & 1) + ((s) >> 2 & 1) + ((s) >> 3 & 1) + ((s) >> 4 & 1))
#define IS_MAJORITY(s, of) (2 * COUNT((s) & (of)) > COUNT(of))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
