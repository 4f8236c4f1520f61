using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage.Sweeps;

/// <summary>Background work that may change or remove any entry, and adds no key.</summary>
internal unsafe interface ISweep
{
    /// <summary>False if a partition has nothing to do in a pass.</summary>
    bool Needs(Partition partition, WalkPass pass);

    /// <summary>Works on the page of a large set, and returns what that cost beyond a bucket's worth.</summary>
    int OnPage(Partition partition, Record* key, Page* page);

    /// <summary>The same for a key's own entry, its packed members and its expiry entry.</summary>
    int OnKey(Partition partition, Record* key);
}
