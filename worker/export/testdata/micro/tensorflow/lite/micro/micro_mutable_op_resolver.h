// A stand-in for TensorFlow Lite Micro's header of this name. It only counts the operators.
#pragma once

enum TfLiteStatus { kTfLiteOk, kTfLiteError };

namespace tflite {

struct MicroOpResolver {
  bool fits = true;
};

template <unsigned int capacity>
class MicroMutableOpResolver : public MicroOpResolver {
 public:
  TfLiteStatus AddAdd() { return Count(); }
  TfLiteStatus AddAveragePool2D() { return Count(); }
  TfLiteStatus AddConcatenation() { return Count(); }
  TfLiteStatus AddConv2D() { return Count(); }
  TfLiteStatus AddDepthwiseConv2D() { return Count(); }
  TfLiteStatus AddHardSwish() { return Count(); }
  TfLiteStatus AddLogistic() { return Count(); }
  TfLiteStatus AddMaxPool2D() { return Count(); }
  TfLiteStatus AddMean() { return Count(); }
  TfLiteStatus AddMul() { return Count(); }
  TfLiteStatus AddPad() { return Count(); }
  TfLiteStatus AddPrelu() { return Count(); }
  TfLiteStatus AddReshape() { return Count(); }
  TfLiteStatus AddResizeBilinear() { return Count(); }
  TfLiteStatus AddSlice() { return Count(); }
  TfLiteStatus AddSoftmax() { return Count(); }
  TfLiteStatus AddTranspose() { return Count(); }

 private:
  TfLiteStatus Count() {
    fits = ++count_ <= capacity;
    return fits ? kTfLiteOk : kTfLiteError;
  }
  unsigned int count_ = 0;
};

}  // namespace tflite
