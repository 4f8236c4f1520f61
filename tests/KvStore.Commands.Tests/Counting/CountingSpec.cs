using System.Globalization;
using KvStore.Commands.Tests.Bloom;

namespace KvStore.Commands.Tests.Counting;

/// <summary>One store with count-min sketches, top-k sketches and t-digests.</summary>
public abstract class CountingSpec : BloomSpec
{
    /// <summary>The integers and numeric strings of a reply.</summary>
    protected double[] Numbers(string command) =>
    [
        .. Ask(command).Split(' ').Where(static word => word[0] is not ('*' or '$'))
            .Select(static word => double.Parse(word.TrimStart(':'), CultureInfo.InvariantCulture)),
    ];

    protected void AddAll<T>(string command, IEnumerable<T> arguments)
    {
        foreach (var chunk in arguments.Chunk(97))
            Ask($"{command} {string.Join(' ', chunk)}").ShouldNotStartWith("-");
    }
}
