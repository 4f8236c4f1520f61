using System.Text;
using KvStore.Search.Live;

namespace KvStore.Search.Tests.Live;

public sealed class ChangedKeysTests
{
    [Fact]
    public void Each_key_waits_once_and_in_order_whatever_its_length()
    {
        var (random, keys, queue) = (new Random(1), new ChangedKeys(), new List<string>());
        string[] names = ["", new('x', 100_000), .. Enumerable.Range(0, 500).Select(static n => $"\u00ff{n * n * n}")];
        foreach (var additions in (int[])[9, 1, 5, 0])
        {
            for (var i = 0; i < 5_000; i++)
            {
                var name = names[random.Next(names.Length)];
                keys.Contains(name).ShouldBe(queue.Contains(name));
                if (random.Next(10) < additions)
                {
                    keys.Add(Encoding.Latin1.GetBytes(name));
                    queue.AddRange(queue.Contains(name) ? [] : [name]);
                }
                else if (queue is [var oldest, ..])
                {
                    keys.Take().ShouldBe(oldest);
                    queue.RemoveAt(0);
                }
            }

            keys.All.ShouldBe(queue);
        }

        (keys.Count, keys.Bytes).ShouldBe((0, 0));
    }
}
