namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>How often a test provokes its race: a fifth of the full number, or all with <c>KV_RACES=all</c>.</summary>
internal static class Races
{
    public static int UpTo(int full) => Environment.GetEnvironmentVariable("KV_RACES") == "all" ? full : full / 5;
}
