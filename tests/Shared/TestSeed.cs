using System.Globalization;

namespace KvStore.Tests;

/// <summary>
/// The seed of tests with random inputs. It is fixed, so that a commit always gets the same verdict;
/// <c>.ci/long</c> searches further by setting <c>KV_SEED</c>.
/// </summary>
internal static class TestSeed
{
    public static int Value { get; } = Environment.GetEnvironmentVariable("KV_SEED") is { Length: > 0 } text
        ? int.Parse(text, CultureInfo.InvariantCulture)
        : 1;
}
