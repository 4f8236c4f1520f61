namespace KvStore.Bench.Scaling;

internal static partial class Cases
{
    private static Fixture Cuckoo => new("cuckoo filter", "CF.INSERT k CAPACITY 4000000 ITEMS (m:#)", "",
    [
        new("CF.ADD k v", "CF.DEL k v"), new("CF.INSERT k ITEMS v", "CF.DEL k v"), "CF.ADDNX k v", "CF.COUNT k v",
        new("CF.DEL k v", Before: "CF.ADD k v"), "CF.INSERTNX k ITEMS (m:#)", "CF.EXISTS k v", "CF.MEXISTS k (m:#)",
        "CF.COMPACT k", "CF.INFO k", "CF.DEBUG k", "CF.SCANDUMP k 1", "CF.LOADCHUNK k 2 v", "DUMP k",
        new("CF.RESERVE d N", "UNLINK d"),
    ]);
}
