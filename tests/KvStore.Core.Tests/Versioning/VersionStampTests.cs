using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Versioning;

public sealed class VersionStampTests
{
    [Fact]
    public void Versions_are_ordered_by_clock_and_then_by_incarnation()
    {
        VersionStamp[] ascending = [VersionStamp.None, new(1, new(2)), new(1, new(ulong.MaxValue)), new(2, new(1))];

        foreach (var (i, left) in ascending.Index())
        {
            foreach (var (j, right) in ascending.Index())
            {
                (left < right, left <= right, left >= right, left > right).ShouldBe((i < j, i <= j, i >= j, i > j));
                Math.Sign(left.CompareTo(right)).ShouldBe(Math.Sign(i - j));
            }
        }
    }
}
