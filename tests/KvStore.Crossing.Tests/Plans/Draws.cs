namespace KvStore.Crossing.Tests.Plans;

internal static class Draws
{
    public static T OneOf<T>(this Random random, params IReadOnlyList<T> choices) =>
        choices[random.Next(choices.Count)];

    public static bool OneIn(this Random random, int times) => random.Next(times) == 0;
}
