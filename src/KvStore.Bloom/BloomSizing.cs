namespace KvStore.Bloom;

/// <summary>
/// Sizes layers by the error rate of a blocked filter. The textbook formula is too optimistic, because blocks fill
/// unevenly. The result is stored in the header, so nodes need not compute the same one.
/// </summary>
internal static class BloomSizing
{
    private const int StepsPerHalving = 8;

    /// <summary>About 1e-24. Below that, collisions of the 128-bit hash would begin to count.</summary>
    private const int MaxHalvings = 80;

    // Rates are rounded down to a step, so that each search runs once. Threads that race store equal results.
    private static readonly Shape?[] Shapes = new Shape?[(MaxHalvings * StepsPerHalving) + 1];

    /// <summary>
    /// A layer's share of the filter's error rate. The shares sum to 0.9, which leaves a margin for chance. They fall
    /// quadratically, since halving them would cost each layer 1.44 more bits an item than the one before.
    /// </summary>
    public static double ShareOf(int layer, bool scales) =>
        !scales ? 0.9 : layer == 0 ? 0.7 : 0.2 / (layer * (layer + 1.0));

    /// <summary>The smallest layer that keeps a rate when it is full; null if it has too many blocks.</summary>
    public static BloomLayer? LayerFor(long capacity, double rate)
    {
        var step = (int)Math.Ceiling(Math.Min(-Math.Log2(rate), MaxHalvings) * StepsPerHalving);
        var shape = Shapes[step] ??= Search((double)step / StepsPerHalving);
        // Items that were false positives are in the filter too, but are not counted.
        var blocks = Math.Ceiling(capacity * (1 + (rate / 2)) / shape.ItemsPerBlock);
        return blocks > uint.MaxValue ? null : new((uint)blocks, (ushort)shape.BlockBytes, (byte)shape.Segments);
    }

    private static Shape Search(double halvings)
    {
        // At a smaller rate a block has fewer items, and their number varies more.
        var bytes = BloomLayer.MinBlockBytes * (halvings <= 24 ? 1 : halvings <= 40 ? 2 : 4);
        var (best, rate) = (new Shape(bytes, Segments: 1, ItemsPerBlock: 0), Math.Pow(2, -halvings));
        for (var segments = (int)halvings + 1; segments > halvings / 2; segments--)
        {
            var items = best.ItemsPerBlock;
            for (var stride = 512; stride > 0; stride /= 2)
            {
                if (items + stride <= bytes * 8 / halvings && RateOf(bytes, segments, items + stride) <= rate)
                    items += stride;
            }
            if (items > best.ItemsPerBlock)
                best = new(bytes, segments, items);
        }
        return best;
    }

    // The number of items in a block has a Poisson distribution.
    private static double RateOf(int blockBytes, int segments, int meanItems)
    {
        var width = blockBytes * 8 / segments;
        var (rate, logChance, unset) = (0.0, (double)-meanItems, 1.0);
        for (var items = 1; items < (2 * meanItems) + 100; items++)
        {
            logChance += Math.Log((double)meanItems / items);
            unset *= 1 - (1.0 / width);
            rate += Math.Exp(logChance + (segments * Math.Log(1 - unset)));
        }
        return rate;
    }

    private sealed record Shape(int BlockBytes, int Segments, int ItemsPerBlock);
}
