using KvStore.Core.Slots;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;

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

/// <summary>Takes an <see cref="ISweep"/> over a partition: first its pages, and then its keys.</summary>
internal static unsafe class Sweep
{
    /// <summary>Works on what is at a <see cref="WalkCursor"/>, and returns the next one.</summary>
    public static ulong Step<TSweep>(Partition partition, ulong cursor, ref TSweep sweep, ref int budget)
        where TSweep : ISweep
    {
        var (pass, position) = (WalkCursor.PassOf(cursor), WalkCursor.PositionOf(cursor));
        budget--;
        if (pass != WalkPass.Keys)
        {
            var page = sweep.Needs(partition, WalkPass.Pages) ? partition.Large.Pages.From(position) : null;
            if (page != null)
            {
                var next = WalkCursor.At(WalkPass.Pages, page->Id + 1);
                if (((LargeSet*)page->Owner)->Key is var key && key != null)
                    budget -= sweep.OnPage(partition, key, page);
                return next;
            }
            position = 0;
        }
        if (!sweep.Needs(partition, WalkPass.Keys))
            return 0;
        ref var buckets = ref partition.Keys.Buckets;
        buckets.FetchAhead(position);
        for (var link = buckets[position]; link != 0;)
        {
            var key = KeyTable.RecordAt(link);
            link = key->Next;
            budget -= sweep.OnKey(partition, key);
        }
        return WalkCursor.Next(WalkPass.Keys, BucketCursor.Next(position, buckets.MaskAt(position)));
    }
}
