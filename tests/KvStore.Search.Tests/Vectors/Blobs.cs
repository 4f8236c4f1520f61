namespace KvStore.Search.Tests.Vectors;

internal static class Blobs
{
    public static byte[] Of(params double[] elements) => Of(VectorType.Float32, elements);

    public static byte[] Of(VectorType type, double[] elements) =>
    [
        .. elements.SelectMany(element => type switch
        {
            VectorType.Float64 => BitConverter.GetBytes(element),
            VectorType.Float32 => BitConverter.GetBytes((float)element),
            VectorType.Float16 => BitConverter.GetBytes((Half)element),
            VectorType.BFloat16 => BitConverter.GetBytes((float)element)[2..],
            _ => [(byte)(int)element],
        }),
    ];
}
